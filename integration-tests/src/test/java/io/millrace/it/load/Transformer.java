package io.millrace.it.load;

import io.millrace.client.Consumer;
import io.millrace.client.FencedException;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Replay;
import io.millrace.client.Transformation;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A process that copies records from topic {@code in} to topic {@code out}, each exactly once, until it is killed or another one claims the partitions. Arguments: the brokers, and how many partitions
 * {@code in} has. Prints a line when it reads.
 */
public final class Transformer {
    public static final String GROUP = "copies";
    public static final String READS = "reads";

    private Transformer() {}

    public static void main(String[] args) {
        try (MillraceClient client = Millrace.connect(args[0]);
                Consumer consumer = client.newConsumer()) {
            claim(consumer, Integer.parseInt(args[1]));
            System.out.println(READS);
            Transformation copy = client.transform(
                    consumer, record -> List.of(ProducerRecord.of("out", record.key(), record.value())));
            while (true) {
                try {
                    copy.run(Duration.ofSeconds(1));
                } catch (FencedException e) {
                    System.out.println("fenced");
                    return;
                } catch (MillraceException e) {
                    System.out.println("again: " + e.getMessage());
                }
            }
        }
    }

    private static void claim(Consumer consumer, int partitions) {
        while (true) {
            try {
                consumer.replay(Replay.of("in")
                        .partitions(IntStream.range(0, partitions).toArray())
                        .group(GROUP)
                        .follow());
                return;
            } catch (MillraceException e) {
                System.out.println("no claim yet: " + e.getMessage());
            }
        }
    }
}
