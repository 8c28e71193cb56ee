package io.millrace.cli.definitions;

import io.millrace.cli.output.Figures;
import io.millrace.management.ImportReport;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The consequences of an import that a user must not overlook. Pure. */
final class ImportWarnings {
    private ImportWarnings() {}

    /** Returns the consequences that another import cannot undo. */
    static List<String> risks(ImportReport report) {
        List<String> warnings = new ArrayList<>();
        if (report.droppedMessages() > 0) {
            warnings.add("the policies drop or dead-letter up to "
                    + Figures.count(report.droppedMessages(), "waiting message"));
        }
        if (skipped(report, "vhost") > 0) {
            warnings.add("several virtual hosts are merged into one namespace; --all-namespaces keeps them apart");
        }
        return warnings;
    }

    static List<String> all(ImportReport report) {
        List<String> warnings = risks(report);
        if (skippedRoutes(report).isEmpty() && report.skipped().stream().anyMatch(item -> !item.isFailure())) {
            warnings.add("the import skips the listed parts of the file; --strict refuses such a file");
        }
        return warnings;
    }

    /** Counts the skipped exchanges, queues and bindings in words. Returns an empty string if there are none. */
    static String skippedRoutes(ImportReport report) {
        return Stream.of("exchange", "queue", "binding")
                .filter(kind -> skipped(report, kind) > 0)
                .map(kind -> Figures.count(skipped(report, kind), kind))
                .collect(Collectors.joining(", "));
    }

    private static long skipped(ImportReport report, String kind) {
        return report.skipped().stream()
                .filter(item -> !item.isFailure() && item.kind().equals(kind))
                .count();
    }
}
