package io.millrace.broker.forward;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import io.millrace.v1.Isolation;
import java.util.LinkedHashMap;
import java.util.Map;

/** The partitions at other brokers in which one client is far behind, so that its next fetch will not wait. Thread safe. */
public final class RemoteBacklogs {
    /** One partition of a fetch is enough to recognize it. */
    private static final int MAX_PARTITIONS = 64;

    private record Partition(ByteString topicId, String topic, int number) {
        static Partition of(FetchPart part) {
            return new Partition(part.getTopicId(), part.getTopic(), part.getPartition());
        }
    }

    /** The readable ends, the oldest entry first. */
    @GuardedBy("this")
    private final Map<Partition, Long> ends = new LinkedHashMap<>();

    /** Returns whether the request has a backlog. Each response applies to one further request. */
    synchronized boolean take(FetchRequest request) {
        boolean isBehind = false;
        for (int i = 0; i < request.getPartsCount() && !ends.isEmpty(); i++) {
            Long end = ends.remove(Partition.of(request.getParts(i)));
            isBehind |= end != null && request.getParts(i).getOffset() < end;
        }
        return isBehind && Integer.toUnsignedLong(request.getMinBytes()) <= 1;
    }

    synchronized void answered(FetchRequest request, FetchResponse response) {
        for (FetchResult result : response.getResultsList()) {
            if (!result.getBatches().isEmpty()) {
                ends.put(
                        Partition.of(request.getParts(result.getPart())),
                        request.getIsolation() == Isolation.READ_UNCOMMITTED
                                ? result.getLogEnd()
                                : result.getLastStableOffset());
            }
            if (ends.size() > MAX_PARTITIONS) {
                ends.remove(ends.keySet().iterator().next());
            }
        }
    }
}
