package io.millrace.cli.demo;

import io.millrace.cli.local.ScratchDirectory;
import io.millrace.cli.output.Figures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Sets up and cleans up the demo: a temporary directory and the command of the broker. Nothing is left behind, unless
 * the user wants to keep it; that also holds after Ctrl-C and after a failure.
 */
public record DemoSession(Demo.Console console, Setup setup) {
    /**
     * The settings of the demo.
     *
     * @param events the file with the events
     * @param parent directory in which the temporary directory is created
     * @param command the command that starts a broker, without the broker's options
     * @param millrace the command with which the user calls the launcher
     * @param keep whether to keep the broker and its data afterwards
     */
    public record Setup(Path events, Path parent, List<String> command, String millrace, boolean keep) {}

    /** Returns whether every check has passed. */
    public boolean run() throws IOException, InterruptedException {
        long startNanos = console.nanos().getAsLong();
        console.out()
                .println(console.style().strong("Millrace demo")
                        + ": write, replay and verify flight events on a temporary broker");
        Flights flights = Flights.load(setup.events());
        Path directory = Files.createTempDirectory(setup.parent(), "millrace-demo-");
        DemoBroker broker = new DemoBroker(setup.command(), directory, setup.keep(), console.nanos());
        Thread hook = new Thread(() -> clear(broker, directory), "demo-cleanup");
        Runtime.getRuntime().addShutdownHook(hook);
        boolean keep = false;
        try {
            Demo demo = new Demo(console, flights, broker);
            Checklist checks = demo.run();
            if (setup.keep()) {
                demo.addExhibits();
            }
            keep = setup.keep();
            if (!keep) {
                broker.stop();
            }
            conclude(checks, Duration.ofNanos(console.nanos().getAsLong() - startNanos));
            next(broker, directory, keep);
            return checks.failed() == 0;
        } catch (IOException | RuntimeException e) {
            if (!release(hook)) {
                // Ctrl-C: the hook has killed the broker, which caused this failure. The process exits when the hook
                // has finished.
                Thread.currentThread().join();
            }
            lastWords(broker);
            throw e;
        } finally {
            release(hook);
            if (!keep) {
                clear(broker, directory);
            }
        }
    }

    private void lastWords(DemoBroker broker) throws IOException {
        String log = broker.logTail();
        if (!log.isEmpty()) {
            console.chapter("Last lines of the broker's log");
            log.lines().forEach(console::say);
        }
    }

    private void conclude(Checklist checks, Duration took) {
        console.out().println();
        String time = " (total time " + Figures.duration(took) + ")";
        if (checks.failed() == 0) {
            console.out().println(console.style().good("All " + checks.held() + " checks passed") + time);
        } else {
            console.out()
                    .println(console.style()
                                    .bad(Figures.count(checks.failed(), "check") + " failed, " + checks.held()
                                            + " passed")
                            + time);
        }
    }

    private void next(DemoBroker broker, Path directory, boolean kept) {
        String millrace = setup.millrace();
        console.chapter("Next steps");
        if (kept) {
            console.say("Open the console: " + console.style().strong(broker.consoleUrl()));
            console.say("Its overview has the addresses for Kafka and AMQP clients.");
            console.say("The broker is still running:");
            console.say("  export MILLRACE_BOOTSTRAP=" + broker.address());
            console.say("  " + millrace + " topic describe flights");
            console.say(
                    "  " + millrace + " consume flights --from time:" + FlightFacts.LATER + " --max 5 --format json");
            console.say("  " + millrace + " group positions demo flights");
            console.say("  " + millrace + " search flights --key SFO --field destination=JFK --max 5");
            console.say("  " + millrace + " group list --lag");
            console.say("  " + millrace + " queue dead " + Exhibits.QUEUE);
            console.say("  curl -s " + broker.metricsUrl());
            console.say("To stop it and delete its data: kill " + broker.pid() + "; rm -r " + directory);
            return;
        }
        console.say(millrace + " demo --keep              keep the broker running, and explore its console");
        console.say(millrace + " broker --data ./data     start your own broker");
        console.say(millrace + " --help                   list all commands");
        console.say("README.md and docs/                 read about the design and the guarantees");
    }

    /** Removes the hook. Returns {@code false} if the JVM is already shutting down, and the hook does the cleanup. */
    private static boolean release(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
            return true;
        } catch (IllegalStateException e) {
            return false;
        }
    }

    private static void clear(DemoBroker broker, Path directory) {
        broker.abandon();
        ScratchDirectory.delete(directory, System.err::println);
    }
}
