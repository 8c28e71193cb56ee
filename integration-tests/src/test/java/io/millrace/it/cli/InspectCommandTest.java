package io.millrace.it.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.command.InspectCommand;
import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.output.StandardOutput;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@FullStage
final class InspectCommandTest {
    @TempDir
    Path directory;

    private record Run(int exitCode, String text) {}

    private Run inspect(String... options) {
        StringWriter text = new StringWriter();
        CommandLine line = new CommandLine(new InspectCommand(
                        new StandardOutput(OutputStream.nullOutputStream(), () -> false), Time.system()))
                .setOut(new PrintWriter(text))
                .setErr(new PrintWriter(text));
        List<String> arguments = new java.util.ArrayList<>(List.of(options));
        arguments.add(directory.toString());
        int exitCode = line.execute(arguments.toArray(String[]::new));
        return new Run(exitCode, text.toString());
    }

    private Map<Path, Long> files() throws IOException {
        Map<Path, Long> sizes = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            files.filter(Files::isRegularFile).forEach(file -> {
                try {
                    sizes.put(file, Files.size(file));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
        return sizes;
    }

    @Test
    void showsWhatIsThereAndNamesWhatIsDamaged() throws IOException {
        try (TestBroker broker = TestBroker.start(directory)) {
            broker.createTopic("flights", 2);
            try (ProduceCall call = new ProduceCall(broker)) {
                call.send(WireRecords.batch("flights", 1, "a", "b", "c"));
                call.send(WireRecords.batch("flights", 0, "d"));
            }
        }
        Map<Path, Long> before = files();
        Run whole = inspect("--frames");
        assertThat(whole.exitCode()).as(whole.text()).isZero();
        assertThat(whole.text())
                .contains("topic flights:")
                .contains("LIVE")
                .contains("partition flights/1: offsets 0 to 3, 3 record(s)")
                .contains("partition flights/0: offsets 0 to 1, 1 record(s)")
                .contains("FRAME")
                .contains("directory of format 1")
                .contains("index: format 1")
                .contains("live, format 1, first file")
                .doesNotContain("DAMAGED");
        assertThat(files()).as("nothing is changed").isEqualTo(before);

        Path segment = directory.resolve("shards/1/log/0000000000.seg");
        byte[] bytes = Files.readAllBytes(segment);
        bytes[4096 + 100] ^= 1;
        Files.write(segment, bytes);
        Run damaged = inspect();
        assertThat(damaged.exitCode()).isEqualTo(6);
        assertThat(damaged.text()).contains("INVALID").contains("0000000000.seg: DAMAGED");
    }

    @Test
    void saysWhatANewerVersionWrote() throws IOException {
        try (TestBroker broker = TestBroker.start(directory)) {
            broker.createTopic("flights", 1);
            try (ProduceCall call = new ProduceCall(broker)) {
                call.send(WireRecords.batch("flights", 0, "a"));
            }
        }
        Path segment = directory.resolve("shards/1/log/0000000000.seg");
        byte[] bytes = Files.readAllBytes(segment);
        ByteBuffer header = ByteBuffer.wrap(bytes).putInt(8, 9);
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, 60);
        header.putInt(60, (int) crc.getValue());
        Files.write(segment, bytes);
        Run run = inspect();
        assertThat(run.exitCode()).as(run.text()).isEqualTo(5);
        assertThat(run.text())
                .contains("0000000000.seg: NEWER FORMAT")
                .contains("Unsupported segment format 9; the highest supported format is 2")
                .doesNotContain("DAMAGED");
    }

    @Test
    void saysWhenItIsNoDataDirectory() {
        Run run = inspect();
        assertThat(run.exitCode()).isEqualTo(6);
        assertThat(run.text()).contains("not a broker data directory");
    }
}
