package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.ClaimPart;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.DeleteGroupRequest;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.StartPoint;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A program that makes topics or groups without end is stopped by a limit, and what is there keeps working. */
@FullStage
class FullClusterTest {
    @TempDir
    static Path directory;

    private static TestBroker broker;

    @BeforeAll
    static void start() {
        broker = TestBroker.start(
                directory, "defaults.partitions=4", "limits.partitions=20", "limits.groups=3", "storage.shards=1");
        broker.createTopic("letters", 4);
    }

    @AfterAll
    static void stop() {
        broker.close();
    }

    private static ErrorDetail refusal(Runnable call) {
        return TestBroker.detail(catchThrowableOfType(StatusRuntimeException.class, call::run));
    }

    private static void claim(String group) {
        var _ = broker.positions()
                .claim(ClaimRequest.newBuilder()
                        .setGroup(group)
                        .setMemberId(ByteString.copyFrom(new byte[16]))
                        .setStart(StartPoint.newBuilder().setStart(true))
                        .addParts(ClaimPart.newBuilder().setTopic("letters").setPartition(0))
                        .build());
    }

    @Test
    void partitionsOfAllTopicsHaveALimit() {
        broker.createTopic("many", 16);
        ErrorDetail refusal = refusal(() -> broker.createTopic("more", 1));
        assertThat(refusal.getCode()).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(refusal.getMessage()).contains("limits.partitions", "21", "20");
        var _ = broker.admin()
                .deleteTopic(DeleteTopicRequest.newBuilder().setName("many").build());
        assertThat(broker.createTopic("more", 1).getPartitionsCount()).isEqualTo(1);
    }

    @Test
    void groupsHaveALimit() {
        for (int i = 0; i < 3; i++) {
            claim("readers-" + i);
        }
        ErrorDetail refusal = refusal(() -> claim("readers-3"));
        assertThat(refusal.getCode()).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(refusal.getMessage()).contains("limits.groups", "3");
        claim("readers-0");
        var _ = broker.groups()
                .deleteGroup(
                        DeleteGroupRequest.newBuilder().setGroup("readers-1").build());
        claim("readers-3");
        assertThat(refusal(() -> claim("readers-4")).getMessage()).contains("limits.groups");
    }
}
