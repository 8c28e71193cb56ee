package io.millrace.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.record.LogRecord;
import io.millrace.v1.Placement;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Two fake brokers behind links, with the topic "t". Its even partitions are led by the first broker. */
final class FakeCluster implements AutoCloseable {
    final FakeState state = new FakeState();
    final List<FakeBroker> brokers = List.of(new FakeBroker(state), new FakeBroker(state));
    final List<FakeLink> links = brokers.stream().map(FakeBroker::link).toList();
    private final List<MillraceClient> clients = new ArrayList<>();

    static TopicPartition partition(int number) {
        return new TopicPartition("t", number);
    }

    void create(int partitions) {
        brokers.get(0).topic("t", partitions, Placement.MODULO);
    }

    ClientConfig.Builder config() {
        return ClientConfig.builder()
                .bootstrap(brokers.get(0).address() + "," + brokers.get(1).address())
                .reconnectBackoff(Duration.ofMillis(1))
                .reconnectBackoffMax(Duration.ofMillis(20));
    }

    MillraceClient connect() {
        return connect(config());
    }

    MillraceClient connect(ClientConfig.Builder config, Interceptor... interceptors) {
        MillraceClient client = Millrace.connect(config.build(), interceptors);
        clients.add(client);
        return client;
    }

    /** Appends records without keys. */
    void append(int partition, int count, int valueBytes) {
        append(partition, count, valueBytes, Compression.NONE, any -> null);
    }

    /** Appends records in batches of at most 100. */
    void append(int partition, int count, int valueBytes, Compression compression, IntFunction<@Nullable String> keys) {
        BatchBuilder builder = new BatchBuilder(1024);
        for (int i = 0; i < count; i++) {
            String key = keys.apply(i);
            builder.append(0, key == null ? null : key.getBytes(UTF_8), new byte[valueBytes]);
            if (builder.recordCount() == 100 || i == count - 1) {
                ByteBuffer batch = builder.build(compression);
                byte[] bytes = new byte[batch.remaining()];
                batch.get(bytes);
                brokers.get(0).with("t", partition, each -> each.append(bytes));
                builder.clear();
            }
        }
    }

    void trim(int partition, long offset) {
        brokers.get(0).with("t", partition, each -> each.trimTo(offset));
    }

    List<LogRecord> records(int partition) {
        return brokers.get(0).records("t", partition);
    }

    int partitions() {
        synchronized (state.lock) {
            return state.find("t").partitions.size();
        }
    }

    long logStart(int partition) {
        synchronized (state.lock) {
            return state.partition("t", partition).logStart();
        }
    }

    long logEnd(int partition) {
        synchronized (state.lock) {
            return state.partition("t", partition).logEnd();
        }
    }

    /** Returns the committed offset of the group "g"; -1: none. */
    long committed(int partition) {
        synchronized (state.lock) {
            FakeState.FakePosition row = state.positions.get("g|t|" + partition);
            return row == null ? -1 : row.position;
        }
    }

    void lead(int partition, int broker) {
        synchronized (state.lock) {
            state.lead("t", partition, broker);
        }
    }

    /** Breaks the connections, after which each address leads to the other broker, or to its own again. */
    void swap(boolean isSwapped) {
        for (int i = 0; i < 2; i++) {
            links.get(i).target = brokers.get(isSwapped ? 1 - i : i).port();
            if (isSwapped) {
                links.get(i).cut();
                links.get(i).heal();
            }
        }
    }

    @Override
    public void close() throws IOException {
        links.forEach(FakeLink::heal);
        clients.forEach(MillraceClient::close);
        for (FakeLink link : links) {
            link.close();
        }
        brokers.forEach(FakeBroker::close);
    }
}
