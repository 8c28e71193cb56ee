package io.millrace.cli.bench;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Interruption;
import io.millrace.cli.command.ListingCommand;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import java.time.InstantSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "latency",
        header = "Measure end-to-end latency from producer to consumer.",
        description =
                "Produces records at a fixed rate and consumes them from the end of the topic. Latency"
                        + " is measured from each record's scheduled send time, so a stall is included in the latency of every record that it delays.",
        footer = {"", "Examples:", "  millrace bench latency", "  millrace bench latency --rate 5000 --seconds 60"})
final class BenchLatencyCommand extends ListingCommand {
    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "1000",
            description = "Records per second. Default: ${DEFAULT-VALUE}.")
    private double rate = 1_000;

    @Mixin
    private BenchLoadOptions load = new BenchLoadOptions();

    @Mixin
    private BenchTiming timing = new BenchTiming();

    @Override
    protected void check() {
        rejectIf(!(rate >= 0.1 && rate <= 1e7), "--rate must be between 0.1 and 10000000, not " + rate);
        String problem = load.problem() + timing.problem();
        rejectIf(!problem.isEmpty(), problem);
    }

    @Override
    protected ExitCode run(MillraceClient client) throws Exception {
        return Interruption.during(() -> measure(client), timing::stop);
    }

    private ExitCode measure(MillraceClient client) throws InterruptedException {
        Meter sent = new Meter(InstantSource.system(), terminal.nanos());
        Meter read = new Meter(InstantSource.system(), terminal.nanos());
        try (BenchTopic topic = load.open(client.admin())) {
            Measured measured;
            try (ReaderLoad reader = new ReaderLoad(
                            topic.partitions(),
                            ReaderLoad.From.END,
                            1,
                            () -> connection.open(terminal),
                            read,
                            terminal.nanos(),
                            timing::stop);
                    ProducerLoad producer = new ProducerLoad(
                            new ProducerLoad.Shape(topic.name(), 1, load.recordBytes(), rate),
                            () -> connection.open(terminal),
                            sent,
                            terminal.nanos(),
                            timing::stop)) {
                reader.start();
                producer.start();
                measured = timing.measure(read, terminal);
                MillraceException failure = producer.failure() == null ? reader.failure() : producer.failure();
                if (failure != null) {
                    throw failure;
                }
            }
            if (isForScripts()) {
                printValue(measured);
            } else {
                BenchReport.lines(topic, measured, "read", "from producer to consumer")
                        .forEach(this::print);
            }
            return ExitCode.OK;
        }
    }
}
