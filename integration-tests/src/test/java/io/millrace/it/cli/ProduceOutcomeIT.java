package io.millrace.it.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.testing.FullStage;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code produce} does not report a record as not stored if the broker can still store it. */
@FullStage
final class ProduceOutcomeIT {
    @Test
    void reportsAnUnansweredRecordAsPossiblyStored(@TempDir Path directory) throws Exception {
        try (ForkedBroker broker = ForkedBroker.in(directory.resolve("broker")).start()) {
            CliTool cli = CliTool.in(directory, broker.bootstrap());
            assertThat(cli.run("topic", "create", "t", "--partitions", "1").exitCode())
                    .isZero();
            Pipe pipe = Pipe.open();
            FutureTask<CliTool.Run> produce = new FutureTask<>(() -> cli.runWith(
                    Channels.newInputStream(pipe.source()),
                    Map.of(),
                    "produce",
                    "t",
                    "--format",
                    "lines",
                    "--timeout",
                    "5"));
            new Thread(produce, "produce").start();
            try (OutputStream input = Channels.newOutputStream(pipe.sink())) {
                input.write("the first line\n".getBytes(UTF_8));
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> cli.run("consume", "t").out().contains("first"));
                broker.pause();
                input.write("the second line\n".getBytes(UTF_8));
            }
            CliTool.Run run;
            try {
                run = produce.get(1, TimeUnit.MINUTES);
            } finally {
                broker.resume();
            }
            assertThat(run.exitCode()).isEqualTo(4);
            assertThat(run.err())
                    .contains("stopped sending; in total, ", "may have been stored\n", "--bookmark ")
                    .doesNotContain("not stored");
        }
    }
}
