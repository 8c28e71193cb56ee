package io.millrace.broker.rpc.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.v1.MirrorTopic;
import io.millrace.v1.PromoteTopicsResponse;
import org.junit.jupiter.api.Test;

final class PromotionAuditTest {
    @Test
    void eachTopicHasItsOwnOutcome() {
        PromoteTopicsResponse.Builder response = PromoteTopicsResponse.newBuilder()
                .addPromoted(MirrorTopic.newBuilder().setName("done"));
        response.addBlockersBuilder().setTopic("behind").setReason("it lags");
        response.addBlockersBuilder().setTopic("slow").setReason("no leader");
        assertThat(MirrorService.audited(response.build(), "slow"::equals))
                .map(one -> one.outcome() + " " + one.detail())
                .containsExactly(
                        "ALLOWED topic done is writable",
                        "FAILED topic behind is blocked: it lags",
                        "UNKNOWN topic slow is blocked: no leader");
    }
}
