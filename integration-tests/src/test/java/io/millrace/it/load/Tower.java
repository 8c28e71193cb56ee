package io.millrace.it.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.Subscription;
import java.io.DataInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * A process that handles departures as a member of a group, sixteen at a time, until it is killed, and notes each in a file before it counts as handled. Arguments: the broker, the topic, the group, the file.
 */
public final class Tower {
    private static final int WORKERS = 16;
    private static final int MAX_WORK_NANOS = 2_000_000;

    private Tower() {}

    /**
     * A departure that was handled.
     *
     * @param endNanos of the machine's monotonic clock, which its processes share
     * @param origin four letters at most, as a number
     */
    public record Note(int partition, long offset, long endNanos, int origin, int delay) {
        public static final int BYTES = 28;

        private byte[] bytes() {
            return ByteBuffer.allocate(BYTES)
                    .putInt(partition)
                    .putLong(offset)
                    .putLong(endNanos)
                    .putInt(origin)
                    .putInt(delay)
                    .array();
        }

        public static Note read(DataInputStream in) throws IOException {
            return new Note(in.readInt(), in.readLong(), in.readLong(), in.readInt(), in.readInt());
        }
    }

    public static void main(String[] args) throws Exception {
        try (MillraceClient client = Millrace.connect(args[0]);
                // Each note leaves the process at once: nothing of it is lost when the process is killed.
                OutputStream notes = new FileOutputStream(args[3])) {
            Subscription subscription = client.subscribe(args[1])
                    .group(args[2])
                    .workers(WORKERS)
                    .sessionTimeout(Duration.ofSeconds(2))
                    .handle(record -> handle(record, notes));
            subscription.await();
        }
    }

    private static void handle(ConsumerRecord record, OutputStream notes) throws IOException {
        LockSupport.parkNanos(ThreadLocalRandom.current().nextInt(MAX_WORK_NANOS));
        String flight = new String(Objects.requireNonNull(record.value()), UTF_8);
        int origin = 0;
        for (char letter : field(flight, "origin").toCharArray()) {
            origin = origin << 8 | letter;
        }
        Note note = new Note(
                record.partition(),
                record.offset(),
                System.nanoTime(),
                origin,
                Integer.parseInt(field(flight, "delay")));
        notes.write(note.bytes());
    }

    /** Of a flat JSON object, without quotes. */
    public static String field(String json, String name) {
        int begin = json.indexOf("\"" + name + "\":") + name.length() + 3;
        int end = json.indexOf(',', begin);
        return json.substring(begin, end < 0 ? json.length() - 1 : end).replace("\"", "");
    }
}
