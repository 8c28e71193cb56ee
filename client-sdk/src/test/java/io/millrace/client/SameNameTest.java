package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Verification;
import io.millrace.client.transport.SameName;
import io.millrace.v1.GroupState;
import io.millrace.v1.PositionOrigin;
import io.millrace.v1.RetryBackoff;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class SameNameTest {
    private static Stream<Arguments> twins() {
        return Stream.of(
                Arguments.of(GroupState.values(), GroupSummary.State.values(), GroupSummary.State.EMPTY),
                Arguments.of(
                        io.millrace.v1.DeliveryReason.values(),
                        DeliveryReason.Kind.values(),
                        DeliveryReason.Kind.OTHER),
                Arguments.of(PositionOrigin.values(), GroupPosition.Origin.values(), GroupPosition.Origin.NONE),
                Arguments.of(
                        io.millrace.v1.Agreement.values(),
                        Verification.Agreement.values(),
                        Verification.Agreement.INCOMPLETE),
                Arguments.of(
                        io.millrace.v1.MirrorTopic.State.values(),
                        MirrorTopic.State.values(),
                        MirrorTopic.State.PENDING),
                Arguments.of(RetryBackoff.values(), QueueSettings.Backoff.values(), QueueSettings.Backoff.EXPONENTIAL));
    }

    @ParameterizedTest
    @MethodSource("twins")
    <E extends Enum<E>> void everyConstantOfTheProtocolHasOneInTheApi(Enum<?>[] wire, E[] all, E other) {
        List<String> names = Arrays.stream(all).map(Enum::name).toList();
        for (Enum<?> each : wire) {
            boolean isNone = each.name().endsWith("_UNSPECIFIED") || each.name().equals("UNRECOGNIZED");
            if (isNone) {
                assertThat(SameName.of(each, all, other)).isSameAs(other);
            } else {
                assertThat(names).contains(each.name());
                assertThat(SameName.of(each, all, other).name()).isEqualTo(each.name());
            }
        }
    }
}
