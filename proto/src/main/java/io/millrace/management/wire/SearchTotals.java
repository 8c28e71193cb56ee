package io.millrace.management.wire;

import io.millrace.v1.SearchedMessages;
import io.millrace.v1.UnparsedRecords;

/** Adds up the counts of the parts of a search. Pure. */
public final class SearchTotals {
    private SearchTotals() {}

    public static UnparsedRecords sum(UnparsedRecords first, UnparsedRecords second) {
        return (first.getCount() > 0 ? first : second)
                .toBuilder().setCount(first.getCount() + second.getCount()).build();
    }

    public static SearchedMessages sum(SearchedMessages first, SearchedMessages second) {
        return SearchedMessages.newBuilder()
                .setCount(first.getCount() + second.getCount())
                .setBytes(first.getBytes() + second.getBytes())
                .setUnparsed(sum(first.getUnparsed(), second.getUnparsed()))
                .build();
    }
}
