package io.millrace.kafka.api.group;

import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import java.util.List;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;

/** The APIs of this package. */
public final class GroupApis {
    private GroupApis() {}

    public static List<Api> all(KafkaCore core, KafkaGroupCoordinator groups) {
        return List.of(
                Api.of(8, 2, 9, 8, OffsetCommitRequestData::new, new OffsetCommit(core, groups)),
                Api.of(9, 1, 9, 6, OffsetFetchRequestData::new, new OffsetFetch(core, groups)),
                Api.of(11, 0, 9, 6, JoinGroupRequestData::new, new JoinGroup(core, groups)),
                Api.of(12, 0, 4, 4, HeartbeatRequestData::new, new Heartbeat(groups)),
                Api.of(13, 0, 5, 4, LeaveGroupRequestData::new, new LeaveGroup(groups)),
                Api.of(14, 0, 5, 4, SyncGroupRequestData::new, new SyncGroup(core, groups)),
                Api.of(15, 0, 6, 5, DescribeGroupsRequestData::new, new DescribeGroups(core, groups)),
                Api.of(16, 0, 5, 3, ListGroupsRequestData::new, new ListGroups(core, groups)),
                Api.of(28, 0, 5, 3, TxnOffsetCommitRequestData::new, new TxnOffsetCommit(core, groups)),
                Api.of(42, 0, 3, 2, DeleteGroupsRequestData::new, new DeleteGroups(core)),
                Api.of(47, 0, 0, 1, OffsetDeleteRequestData::new, new OffsetDelete(core, groups)),
                Api.of(68, 0, 1, 0, ConsumerGroupHeartbeatRequestData::new, new ConsumerGroupHeartbeat(core, groups)),
                Api.of(69, 0, 1, 0, ConsumerGroupDescribeRequestData::new, new ConsumerGroupDescribe(core, groups)),
                Api.of(76, 1, 1, 0, ShareGroupHeartbeatRequestData::new, new ShareGroupHeartbeat(core, groups)),
                Api.of(77, 1, 1, 0, ShareGroupDescribeRequestData::new, new ShareGroupDescribe(core, groups)),
                Api.of(90, 0, 1, 0, DescribeShareGroupOffsetsRequestData::new, new DescribeShareGroupOffsets(core)),
                Api.of(91, 0, 0, 0, AlterShareGroupOffsetsRequestData::new, new AlterShareGroupOffsets(core, groups)),
                Api.of(92, 0, 0, 0, DeleteShareGroupOffsetsRequestData::new, new DeleteShareGroupOffsets(core)));
    }
}
