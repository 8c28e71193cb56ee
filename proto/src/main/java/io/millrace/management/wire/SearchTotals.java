package io.millrace.management.wire;

import io.millrace.v1.SearchedMessages;
import io.millrace.v1.UnparsedRecords;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Adds up the counts of the parts of a search. Pure. */
public final class SearchTotals {
    private SearchTotals() {}

    public static UnparsedRecords sum(UnparsedRecords first, UnparsedRecords second) {
        Map<String, Boolean> paths = new HashMap<>(first.getPathsFoundMap());
        second.getPathsFoundMap().forEach((path, isFound) -> paths.merge(path, isFound, Boolean::logicalOr));
        return (first.getCount() > 0 ? first : second)
                .toBuilder()
                        .setCount(first.getCount() + second.getCount())
                        .putAllPathsFound(paths)
                        .build();
    }

    /** Returns the sorted paths of the field filters that none of the compared records has. */
    public static List<String> absentPaths(UnparsedRecords totals) {
        return totals.getPathsFoundMap().entrySet().stream()
                .filter(path -> !path.getValue())
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    public static SearchedMessages sum(SearchedMessages first, SearchedMessages second) {
        return SearchedMessages.newBuilder()
                .setCount(first.getCount() + second.getCount())
                .setBytes(first.getBytes() + second.getBytes())
                .setUnparsed(sum(first.getUnparsed(), second.getUnparsed()))
                .build();
    }
}
