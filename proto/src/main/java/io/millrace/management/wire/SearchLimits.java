package io.millrace.management.wire;

import io.millrace.v1.SearchRequest;

/** The limits of a search, with the defaults for those that its request does not set. */
public record SearchLimits(long matches, long bytes, long millis) {
    private static final SearchLimits DEFAULT = new SearchLimits(100, 4L << 30, 20_000);

    public static SearchLimits of(SearchRequest request) {
        return new SearchLimits(
                request.getLimit() == 0 ? DEFAULT.matches : request.getLimit(),
                request.getMaxBytes() == 0 ? DEFAULT.bytes : request.getMaxBytes(),
                request.getMaxMillis() == 0 ? DEFAULT.millis : request.getMaxMillis());
    }
}
