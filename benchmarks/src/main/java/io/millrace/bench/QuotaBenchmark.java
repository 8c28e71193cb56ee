package io.millrace.bench;

import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.metadata.quota.QuotaSet;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.quota.QuotaManager;
import io.millrace.broker.quota.Tenant;
import io.millrace.broker.quota.Throttle;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/** What quotas add to one write request that is not throttled. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class QuotaBenchmark {
    private static final int REQUEST_BYTES = 16 << 10;
    private static final QuotaEntity NAMESPACE = QuotaEntity.of(Namespace.DEFAULT);

    private final Client unlimited = Client.under(QuotaSet.EMPTY);
    private final Client limited = Client.under(new QuotaSet(Map.of(
            NAMESPACE.key(QuotaKind.BYTES_IN), Long.MAX_VALUE,
            NAMESPACE.key(QuotaKind.STORED_BYTES), Long.MAX_VALUE)));

    private record Client(Tenant tenant, Throttle throttle) {
        static Client under(QuotaSet quotas) {
            Tenant tenant =
                    new Tenant(new QuotaManager(() -> quotas, System::nanoTime), QuotaEntity.ofUser("ann"), NAMESPACE);
            return new Client(tenant, tenant.newWriteThrottle());
        }

        int write() {
            if (throttle.tryAcquire(REQUEST_BYTES)) {
                throttle.charge(REQUEST_BYTES);
            }
            tenant.requireStorage();
            return throttle.delayMillis();
        }
    }

    @Benchmark
    public int withoutQuotas() {
        return unlimited.write();
    }

    @Benchmark
    public int belowTheLimits() {
        return limited.write();
    }
}
