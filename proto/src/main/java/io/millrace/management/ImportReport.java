package io.millrace.management;

import java.util.List;

/**
 * The result of an import. The numbers include equivalent objects that existed.
 *
 * @param created how many of the counted objects are new
 * @param skipped all that the file contains and that was not applied
 */
public record ImportReport(
        int namespaces, int exchanges, int queues, int bindings, int created, List<Skipped> skipped) {
    /**
     * @param kind such as {@code user}, {@code policy} or {@code queue}
     * @param vhost as in the file; empty if the item has none
     * @param isFailure true: the item is invalid, conflicts or was refused; false: Millrace does not import such items
     */
    public record Skipped(String kind, String vhost, String name, String reason, boolean isFailure) {}

    public boolean hasFailures() {
        return skipped.stream().anyMatch(Skipped::isFailure);
    }
}
