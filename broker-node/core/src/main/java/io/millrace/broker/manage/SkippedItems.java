package io.millrace.broker.manage;

import com.google.common.base.Ascii;
import com.google.common.collect.Lists;
import io.millrace.broker.manage.DefinitionFile.Item;
import io.millrace.broker.name.Namespace;
import io.millrace.management.ImportReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What an import did not apply. It keeps a bounded number of items, and counts the others. Thread safe. */
final class SkippedItems {
    private static final Logger LOG = LoggerFactory.getLogger(SkippedItems.class);
    private static final int MAX_LISTED = 1_000;
    private static final int MAX_LOGGED = 100;
    private static final int MAX_TEXT = 600;

    /** Each severity has its own limit, so that a long list of users cannot hide a missing queue. */
    enum Severity {
        FAILED,
        INCOMPLETE,
        NEVER_IMPORTED
    }

    private record Entry(Item<?> item, Severity severity, ImportReport.Skipped skipped) {}

    private final List<Entry> listed = new ArrayList<>();
    private final Map<Severity, Integer> counts = new EnumMap<>(Severity.class);

    synchronized void add(Item<?> item, @Nullable Namespace namespace, Severity severity, String reason) {
        if (counts.merge(severity, 1, Integer::sum) <= MAX_LISTED) {
            String vhost = namespace == null ? "" : shortened(namespace.vhost());
            listed.add(new Entry(
                    item,
                    severity,
                    new ImportReport.Skipped(
                            item.kind(), vhost, item.shownName(), shortened(reason), severity == Severity.FAILED)));
        }
    }

    private static String shortened(String text) {
        return Ascii.truncate(text, MAX_TEXT, "...");
    }

    synchronized List<ImportReport.Skipped> list() {
        List<ImportReport.Skipped> all = new ArrayList<>(Lists.transform(listed, Entry::skipped));
        counts.forEach((severity, count) -> {
            if (count > MAX_LISTED) {
                all.add(new ImportReport.Skipped(
                        "items",
                        "",
                        (count - MAX_LISTED) + " more",
                        "The report is too long to list them.",
                        severity == Severity.FAILED));
            }
        });
        return List.copyOf(all);
    }

    /** Logs the most severe items, because neither rabbitmqadmin nor a starting broker shows the report. */
    synchronized void log(DefinitionFile file) {
        listed.stream()
                .sorted(Comparator.comparing(Entry::severity))
                .limit(MAX_LOGGED)
                .forEach(entry -> LOG.warn(
                        "Line {} of the definitions file was not fully applied: {}",
                        file.line(entry.item()),
                        JsonValues.print(
                                entry.item().title() + ": " + entry.skipped().reason())));
    }
}
