package io.millrace.cli.record;

import io.millrace.client.Schemas;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/** Collects JSON values, so that a broker encodes many of them in one request. Not thread safe. */
final class ValueEncoder {
    private static final int MAX_VALUES = 1000;
    private static final int MAX_BYTES = 1 << 20;

    private record Waiting(byte[] json, Consumer<Schemas.Encoded> callback) {}

    private final Function<List<byte[]>, List<Schemas.Encoded>> broker;
    private final List<Waiting> waiting = new ArrayList<>();
    private long bytes;

    ValueEncoder(Function<List<byte[]>, List<Schemas.Encoded>> broker) {
        this.broker = broker;
    }

    /** Adds a value. The callbacks run in order, within this method or {@link #flush}. */
    void add(byte[] json, Consumer<Schemas.Encoded> callback) {
        waiting.add(new Waiting(json, callback));
        bytes += json.length;
        if (waiting.size() >= MAX_VALUES || bytes >= MAX_BYTES) {
            flush();
        }
    }

    /** Encodes all waiting values. If that fails, they are discarded. */
    void flush() {
        if (waiting.isEmpty()) {
            return;
        }
        List<Waiting> batch = List.copyOf(waiting);
        waiting.clear();
        bytes = 0;
        List<Schemas.Encoded> results =
                broker.apply(batch.stream().map(Waiting::json).toList());
        for (int i = 0; i < batch.size(); i++) {
            batch.get(i).callback().accept(results.get(i));
        }
    }
}
