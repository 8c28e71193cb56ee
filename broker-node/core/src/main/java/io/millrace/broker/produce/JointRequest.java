package io.millrace.broker.produce;

import io.millrace.broker.produce.PlainRecords.Plain;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Records for one topic and positions of a group, which are stored atomically.
 *
 * @param topic empty: there are no records
 * @param numbered null: a retry is checked as a new request, and does not recognize the records of the first attempt
 * @param expectedEnds required log ends of the topic's partitions
 * @param group empty: there are no positions
 */
public record JointRequest(
        String topic,
        List<Plain> records,
        @Nullable NumberedRequest numbered,
        Map<Integer, Long> expectedEnds,
        String group,
        List<Commit> positions) {
    public JointRequest {
        records = List.copyOf(records);
        expectedEnds = Map.copyOf(expectedEnds);
        positions = List.copyOf(positions);
    }

    /** A position to commit, with the fields of {@link io.millrace.replication.state.PositionMove}. */
    public record Commit(
            String topic, int partition, long ownerEpoch, long from, long position, int leaderEpoch, String metadata) {}
}
