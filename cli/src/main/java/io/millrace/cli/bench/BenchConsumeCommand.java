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
import picocli.CommandLine.Parameters;

@Command(
        name = "consume",
        header = "Measure read throughput.",
        description =
                "Reads a topic from the beginning as fast as possible. Stops after the last record that existed when the benchmark started, or when the time limit is reached.",
        footer = {
            "",
            "Examples:",
            "  millrace bench consume flights",
            "  millrace bench consume flights --clients 4 --warm-up 0 --seconds 60"
        })
final class BenchConsumeCommand extends ListingCommand {
    private static final int MAX_CLIENTS = 64;

    @Parameters(paramLabel = "TOPIC", description = "Topic to read.")
    private String topic = "";

    @Option(
            names = {"-c", "--clients"},
            paramLabel = "N",
            description = "Number of consumers. Each reads the whole topic. Default: ${DEFAULT-VALUE}.")
    private int clients = 1;

    @Mixin
    private BenchTiming timing = new BenchTiming();

    @Override
    protected void check() {
        rejectIf(
                clients < 1 || clients > MAX_CLIENTS,
                "--clients must be between 1 and " + MAX_CLIENTS + ", not " + clients);
        rejectIf(!timing.problem().isEmpty(), timing.problem());
    }

    @Override
    protected ExitCode run(MillraceClient client) throws Exception {
        return Interruption.during(() -> measure(client), timing::stop);
    }

    private ExitCode measure(MillraceClient client) throws InterruptedException {
        Meter meter = new Meter(InstantSource.system(), terminal.nanos());
        try (BenchTopic place = BenchTopic.existing(client.admin(), topic);
                ReaderLoad readers = new ReaderLoad(
                        place.partitions(),
                        ReaderLoad.From.START,
                        clients,
                        () -> connection.open(terminal),
                        meter,
                        terminal.nanos(),
                        timing::stop)) {
            readers.start();
            Measured measured = timing.measure(meter, terminal);
            MillraceException failure = readers.failure();
            if (failure != null) {
                throw failure;
            }
            if (isForScripts()) {
                printValue(measured);
            } else {
                BenchReport.lines(place, measured, "read", "").forEach(this::print);
                if (measured.records() == 0) {
                    print("no records were left to measure after the warm-up; try --warm-up 0");
                }
            }
            return ExitCode.OK;
        }
    }
}
