package io.millrace.broker.process;

import io.millrace.broker.config.ThisJvm;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs the resources, collector and compiler of this JVM. It asks the JVM itself, because a user's options can override
 * the launcher's.
 */
public final class JvmSummary {
    private static final Logger LOG = LoggerFactory.getLogger(JvmSummary.class);
    private static final String UNKNOWN = "unknown";

    private JvmSummary() {}

    public static void log() {
        Runtime runtime = Runtime.getRuntime();
        LOG.info(
                "Java {}, CPUs: {}, maximum heap: {} MiB, collector: {}, compiler: {}",
                System.getProperty("java.version"),
                runtime.availableProcessors(),
                runtime.maxMemory() >> 20,
                collector(ThisJvm::flag),
                compiler(ThisJvm::flag));
    }

    static String collector(UnaryOperator<String> flags) {
        return Stream.of("G1", "Parallel", "Serial", "Z", "Shenandoah")
                .filter(name -> flags.apply("Use" + name + "GC").equals("true"))
                .findFirst()
                .orElse(UNKNOWN);
    }

    static String compiler(UnaryOperator<String> flags) {
        String level = flags.apply("TieredStopAtLevel");
        if (level.equals("0") || flags.apply("UseCompiler").equals("false")) {
            return "none (interpreter only)";
        }
        return switch (level) {
            case "1", "2", "3" -> "C1 only";
            case "4" -> "optimizing (C2)";
            default -> UNKNOWN;
        };
    }
}
