package io.millrace.kafka.api;

import io.millrace.kafka.api.group.GroupApis;
import io.millrace.kafka.api.security.SecurityApis;
import io.millrace.kafka.api.share.ShareApis;
import io.millrace.kafka.api.transaction.TransactionApis;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** The APIs of a new broker, without a broker: their handlers cannot be called. */
public final class ServedApis {
    private ServedApis() {}

    @SuppressWarnings("NullAway")
    public static List<Api> all() {
        List<Api> more = Stream.of(
                        GroupApis.all(null, null),
                        ShareApis.all(null, null),
                        SecurityApis.all(null),
                        TransactionApis.all(null))
                .flatMap(List::stream)
                .toList();
        return new Apis(null, more)
                .served().stream().sorted(Comparator.comparingInt(Api::key)).toList();
    }
}
