package io.millrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.Member;
import io.millrace.broker.ops.BrokerStatus;
import io.millrace.internal.v1.ChangeMembersRequest;
import io.millrace.internal.v1.OpenReplicaRequest;
import io.millrace.internal.v1.StatusResponse;
import java.io.IOException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/** The bytes of the fields that formats 3 add between brokers, so that a cluster can grow. */
final class GrowthGoldenTest {
    private static byte[] bytes(String hex) {
        return HexFormat.of().parseHex(hex.replace(" ", ""));
    }

    @Test
    void aSeedWithStandaloneData() throws IOException {
        Member member = MemberCodec.decode(
                io.millrace.internal.v1.Member.parseFrom(bytes("0801 1007 1a0161 2001 2802 3003 6801")));

        assertThat(member.hasData()).isTrue();
        assertThat(MemberCodec.encode(member).toByteArray()).endsWith(bytes("6801"));
    }

    @Test
    void theTimeOfAReplica() throws IOException {
        BrokerStatus status = StatusCodec.decode(StatusResponse.parseFrom(bytes("0a06 0804 8801e807")));

        assertThat(status.replicas().get(0).timeMillis()).isEqualTo(1_000);
        assertThat(StatusCodec.encode(status).getReplicas(0).toByteArray()).isEqualTo(bytes("0804 8801e807"));
    }

    @Test
    void theStepsOfReplicaPlacement() throws IOException {
        assertThat(OpenReplicaRequest.parseFrom(bytes("0804 2001")).getBootstrap())
                .isTrue();
        assertThat(OpenReplicaRequest.parseFrom(bytes("0804 28e807")).getTimeMillis())
                .isEqualTo(1_000);
        assertThat(ChangeMembersRequest.parseFrom(bytes("0804 2001")).getPurge())
                .isTrue();
    }
}
