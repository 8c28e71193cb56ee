package io.millrace.it.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.DeliveryReason;
import io.millrace.v1.DescribeGroupRequest;
import io.millrace.v1.DescribeGroupResponse;
import io.millrace.v1.DescribeTopicRequest;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ExplainGroupRequest;
import io.millrace.v1.GroupPartition;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.ListTopicsResponse;
import io.millrace.v1.PartitionDescription;
import io.millrace.v1.PartitionReason;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.StartPoint;
import io.millrace.v1.TopicDescription;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Who shows a page at a time gets a page at a time, however much there is. */
@FullStage
class PagedAnswersTest {
    private static TestBroker broker;

    @BeforeAll
    static void borrow(@Shared TestBroker shared) {
        broker = shared;
        broker.createTopic("arrivals", 1);
        broker.createTopic("flights", 5);
        broker.createTopic("weather", 1);
    }

    @Test
    void topicsComeByName() {
        ListTopicsResponse page = broker.admin()
                .listTopics(ListTopicsRequest.newBuilder()
                        .setWithoutPartitions(true)
                        .setAfter("arrivals")
                        .setLimit(1)
                        .build());
        assertThat(page.getTotal()).isEqualTo(3);
        assertThat(page.getTopicsList()).singleElement().satisfies(topic -> {
            assertThat(topic.getName()).isEqualTo("flights");
            assertThat(topic.getPartitionCount()).isEqualTo(5);
            assertThat(topic.getPartitionsList()).isEmpty();
        });
        assertThat(broker.admin()
                        .listTopics(ListTopicsRequest.newBuilder()
                                .setContains("eat")
                                .build())
                        .getTopicsList())
                .extracting(TopicDescription::getName)
                .containsExactly("weather");
    }

    @Test
    void someOfTheirPartitions() {
        DescribeTopicRequest.Builder request =
                DescribeTopicRequest.newBuilder().setName("flights").setMaxPartitions(2);
        TopicDescription page = broker.admin()
                .describeTopic(request.setFromPartition(3).build())
                .getTopic();
        assertThat(page.getPartitionCount()).isEqualTo(5);
        assertThat(page.getPartitionsList())
                .extracting(PartitionDescription::getPartition)
                .containsExactly(3, 4);
        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(() -> broker.admin()
                        .describeTopic(request.setFromPartition(-1).build()))
                .satisfies(e -> {
                    assertThat(TestBroker.detail(e).getCode()).isEqualTo(ErrorCode.INVALID_REQUEST);
                    assertThat(TestBroker.detail(e).getRequestId()).isNotEmpty();
                });
    }

    @Test
    void partitionsOfAGroupThatAreFurthestBehind() {
        ClaimRequest.Builder claim = ClaimRequest.newBuilder()
                .setGroup("board")
                .setMemberId(ByteString.copyFrom(new byte[16]))
                .setStart(StartPoint.newBuilder().setStart(true));
        for (int partition = 0; partition < 5; partition++) {
            claim.addPartsBuilder().setTopic("flights").setPartition(partition);
        }
        var _ = broker.positions().claim(claim.build());
        for (int partition : new int[] {1, 4, 4}) {
            var _ = broker.produce()
                    .publish(PublishRequest.newBuilder()
                            .setTopic("flights")
                            .addRecords(PublishRecord.newBuilder()
                                    .setPartition(partition)
                                    .setValue(ByteString.copyFromUtf8("lands")))
                            .build());
        }

        DescribeGroupResponse group = broker.groups()
                .describeGroup(DescribeGroupRequest.newBuilder()
                        .setGroup("board")
                        .setMaxPartitions(1)
                        .build());
        assertThat(group.getPartitionsList())
                .extracting(GroupPartition::getPartition)
                .containsExactly(4);
        assertThat(group.getPartitions(0).hasReason()).isFalse();
        assertThat(group.getPartitionCount()).isEqualTo(5);
        assertThat(group.getLagRecords()).isEqualTo(3);
        assertThat(group.getLagBytes()).isPositive();
        assertThat(broker.groups()
                        .explainGroup(ExplainGroupRequest.newBuilder()
                                .setGroup("board")
                                .setMaxPartitions(2)
                                .build())
                        .getPartitionsList())
                .extracting(PartitionReason::getPartition)
                .containsExactly(4, 1);
        assertThat(broker.groups()
                        .describeGroup(DescribeGroupRequest.newBuilder()
                                .setGroup("board")
                                .setExplain(true)
                                .build())
                        .getPartitionsList())
                .extracting(partition -> partition.getReason().getReason())
                .containsExactly(
                        DeliveryReason.CAUGHT_UP,
                        DeliveryReason.NO_MEMBERS,
                        DeliveryReason.CAUGHT_UP,
                        DeliveryReason.CAUGHT_UP,
                        DeliveryReason.NO_MEMBERS);
    }
}
