package io.millrace.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * Runs the steps of a scenario while a {@link PodWorkload} writes and reads. It prints the longest pause of each step,
 * and adds it to {@code target/kubernetes-pauses.txt}. Closing it checks the history, also after a step has failed.
 */
final class Writes implements AutoCloseable {
    private static final Path REPORT = Path.of("target/kubernetes-pauses.txt");

    /** @param pauseMillis the longest time for which a partition had no acknowledgement */
    private record Interval(long pauseMillis, int fewestBrokers) {}

    private final Shell shell;
    private final String topic;
    private final List<String> shortfalls = new ArrayList<>();
    private int requests;

    /** @param shell the shell of a {@link ChartRelease} */
    Writes(Shell shell, String topic) {
        this.shell = shell;
        this.topic = topic;
        shell.run("topic=" + topic + " main=" + PodWorkload.class.getName() + "\n" + """
                tar -C "$CHECKOUT/integration-tests/target/test-classes" -c io/millrace/it/{check,deploy,load} | client tar -x
                mkfifo $topic.requests
                {
                  client /opt/millrace/runtime/bin/java -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \\
                    -cp '.:/opt/millrace/lib/*' $main $NS $topic || echo "failed with code $?"
                } <>$topic.requests >$topic.log 2>&1 &
                """);
        endInterval();
    }

    /** Runs a step, during which at least the given number of brokers must run at all times. */
    void step(String name, int brokers, Runnable action) {
        long start = System.nanoTime();
        action.run();
        Interval interval = endInterval();
        String line = String.format(
                Locale.ROOT,
                "%s: longest pause %.1f s, fewest brokers %d, duration %d s",
                name,
                interval.pauseMillis() / 1000.0,
                interval.fewestBrokers(),
                TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start));
        report(line);
        if (interval.fewestBrokers() < brokers) {
            shortfalls.add(line);
        }
    }

    /** Waits until every partition has had another acknowledgement. */
    private Interval endInterval() {
        String[] figures = ask("interval-" + ++requests).split(" ");
        return new Interval(Long.parseLong(figures[0]), Integer.parseInt(figures[1]));
    }

    private String ask(String request) {
        return shell.run("topic=" + topic + " request=" + request + "\n" + """
                echo $request 1<>$topic.requests
                within 280 grep -E "^($request|failed with code) " $topic.log
                grep -oP "^$request \\K.*" $topic.log || { tail -n 60 $topic.log; false; }
                """);
    }

    private static void report(String line) {
        System.out.println(line);
        try {
            Files.writeString(REPORT, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        report("The history of " + ask(PodWorkload.FINISH) + " writes has no error and no violation.");
        assertThat(shortfalls).as("steps in which too few brokers ran").isEmpty();
    }
}
