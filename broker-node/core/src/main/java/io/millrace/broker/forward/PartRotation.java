package io.millrace.broker.forward;

import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import java.util.Comparator;
import java.util.List;

/**
 * Changes the first part of a forwarded fetch, so that no partition starves. The leader cannot do so, because each fetch
 * reaches it in a new call. The request ID selects the part; a request without one keeps its order.
 */
record PartRotation(int first, int count) {
    /** Fibonacci hashing reaches every part, even if the IDs of a client's equal requests rise in steps. */
    private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

    static PartRotation of(FetchRequest request) {
        long fraction = (request.getRequestId() * GOLDEN_RATIO) >>> Integer.SIZE;
        return new PartRotation((int) ((fraction * request.getPartsCount()) >>> Integer.SIZE), request.getPartsCount());
    }

    FetchRequest apply(FetchRequest request) {
        List<FetchPart> parts = request.getPartsList();
        return request.toBuilder()
                .clearParts()
                .addAllParts(parts.subList(first, count))
                .addAllParts(parts.subList(0, first))
                .build();
    }

    /** Returns the results with the numbers and the order of the original request. */
    FetchResponse revert(FetchResponse response) {
        List<FetchResult> results = response.getResultsList().stream()
                .map(result -> result.toBuilder()
                        .setPart((result.getPart() + first) % count)
                        .build())
                .sorted(Comparator.comparingInt(FetchResult::getPart))
                .toList();
        return response.toBuilder().clearResults().addAllResults(results).build();
    }
}
