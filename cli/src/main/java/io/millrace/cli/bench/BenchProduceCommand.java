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
        name = "produce",
        header = "Measure write throughput, at maximum speed or at a fixed rate.",
        description = "A record is counted when it is acknowledged, that is, after a majority of replicas have"
                + " written it to disk.",
        footer = {
            "",
            "Examples:",
            "  millrace bench produce",
            "  millrace bench produce --clients 8 --record-bytes 100 --rate 50000",
            "  millrace bench produce --partitions 1000 --seconds 60 -o json"
        })
final class BenchProduceCommand extends ListingCommand {
    private static final int MAX_CLIENTS = 256;

    @Option(
            names = {"-c", "--clients"},
            paramLabel = "N",
            description = "Number of producers, each with its own connection. Default: ${DEFAULT-VALUE}.")
    private int clients = 1;

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "0",
            description = "Total records per second across all producers. Default: unlimited.")
    private double rate;

    @Mixin
    private BenchLoadOptions load = new BenchLoadOptions();

    @Mixin
    private BenchTiming timing = new BenchTiming();

    @Override
    protected void check() {
        rejectIf(
                clients < 1 || clients > MAX_CLIENTS,
                "--clients must be between 1 and " + MAX_CLIENTS + ", not " + clients);
        rejectIf(!(rate >= 0 && rate <= 1e9), "--rate must be between 0 and 1000000000, not " + rate);
        String problem = load.problem() + timing.problem();
        rejectIf(!problem.isEmpty(), problem);
    }

    @Override
    protected ExitCode run(MillraceClient client) throws Exception {
        return Interruption.during(() -> measure(client), timing::stop);
    }

    private ExitCode measure(MillraceClient client) throws InterruptedException {
        Meter meter = new Meter(InstantSource.system(), terminal.nanos());
        try (BenchTopic topic = load.open(client.admin())) {
            Measured measured;
            try (ProducerLoad producers = new ProducerLoad(
                    new ProducerLoad.Shape(topic.name(), clients, load.recordBytes(), rate),
                    () -> connection.open(terminal),
                    meter,
                    terminal.nanos(),
                    timing::stop)) {
                producers.start();
                measured = timing.measure(meter, terminal);
                MillraceException failure = producers.failure();
                if (failure != null) {
                    throw failure;
                }
            }
            if (isForScripts()) {
                printValue(measured);
            } else {
                BenchReport.lines(topic, measured, "stored", "until a record is acknowledged")
                        .forEach(this::print);
            }
            return ExitCode.OK;
        }
    }
}
