package io.millrace.broker.rpc.fetch;

import com.google.common.collect.ImmutableSet;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.record.RecordContent;
import io.millrace.record.RecordHeader;
import io.millrace.v1.HeaderFilter;
import java.util.List;
import java.util.Set;

/**
 * A filter that accepts records with a certain header.
 *
 * @param values accepted values of the header; empty: any value
 */
record SubscriptionFilter(String key, Set<ByteString> values) {
    SubscriptionFilter {
        values = ImmutableSet.copyOf(values);
    }

    static List<SubscriptionFilter> of(List<HeaderFilter> wire) {
        return wire.stream()
                .map(filter -> new SubscriptionFilter(filter.getKey(), ImmutableSet.copyOf(filter.getValuesList())))
                .toList();
    }

    static boolean allPass(List<SubscriptionFilter> filters, RecordContent record) {
        if (filters.isEmpty()) {
            return true;
        }
        List<RecordHeader> headers = record.headers();
        return filters.stream().allMatch(filter -> filter.passes(headers));
    }

    boolean passes(List<RecordHeader> headers) {
        return headers.stream().anyMatch(header -> header.key().equals(key) && hasValue(header));
    }

    private boolean hasValue(RecordHeader header) {
        byte[] value = header.value();
        return values.isEmpty() || (value != null && values.contains(UnsafeByteOperations.unsafeWrap(value)));
    }
}
