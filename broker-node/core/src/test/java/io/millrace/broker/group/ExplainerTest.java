package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.group.Explanation.Reason;
import io.millrace.broker.group.state.GroupEvent.InProgress;
import io.millrace.broker.group.state.GroupView;
import io.millrace.broker.group.state.GroupView.MemberView;
import io.millrace.broker.group.state.GroupView.SeatView;
import io.millrace.broker.group.state.MemberFacts;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ExplainerTest {
    private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);
    private static final UUID ANN = new UUID(0, 1);
    private static final long NOW_MILLIS = 1_700_000_000_000L;

    private static PositionStanding standing(long lag, long epoch, long quietMillis) {
        return new PositionStanding(
                PARTITION,
                null,
                3,
                3,
                epoch,
                ANN,
                0,
                3 + lag,
                new PositionStanding.Lag(lag, 0, 0),
                1, // late by years, as after an outage: ages do not come from it
                quietMillis,
                PositionStanding.Commit.NONE);
    }

    private static SeatView seat(@Nullable UUID owner, boolean isWanted, boolean isBeingReleased) {
        return new SeatView(PARTITION, "t", 7, owner, false, isWanted, isBeingReleased, TimeUnit.MINUTES.toNanos(1));
    }

    private static GroupView group(SeatView seat, boolean connected, long inHand) {
        MemberFacts facts = new MemberFacts("", "ann", "10.0.0.7", "", Set.of("t"), 1, 0, false);
        return new GroupView(
                List.of(new MemberView(
                        ANN,
                        facts,
                        connected,
                        1_000_000,
                        1,
                        inHand == 0 ? Map.of() : Map.of(PARTITION, new InProgress(PARTITION, inHand, 90_000, 0)))),
                List.of(seat));
    }

    private static Explanation why(
            PositionStanding standing, @Nullable SeatView seat, boolean paused, @Nullable GroupView group) {
        return new Explainer(group, false, NOW_MILLIS, any -> null)
                .why(new GroupPartition("t", standing, seat, paused));
    }

    private static Reason reason(PositionStanding standing, SeatView seat, boolean connected, long inHand) {
        return why(standing, seat, false, group(seat, connected, inHand)).reason();
    }

    @Test
    void namesWhatKeepsRecordsFromAGroup() {
        PositionStanding behind = standing(5, 7, 0);
        SeatView owned = seat(ANN, true, false);
        Fault fault = Fault.of(ErrorCode.SHARD_UNAVAILABLE, "shard/1", "no leader");
        assertThat(why(PositionStanding.failed(PARTITION, fault), owned, false, null)
                        .reason())
                .isEqualTo(Reason.UNAVAILABLE);
        assertThat(reason(standing(0, 7, 0), owned, true, 0)).isEqualTo(Reason.CAUGHT_UP);
        assertThat(why(behind, owned, true, group(owned, true, 0)).reason()).isEqualTo(Reason.PAUSED);
        assertThat(why(behind, null, false, null).reason()).isEqualTo(Reason.NO_MEMBERS);
        assertThat(reason(behind, seat(null, false, false), true, 0)).isEqualTo(Reason.NOT_SUBSCRIBED);
        assertThat(reason(behind, seat(null, true, false), true, 0)).isEqualTo(Reason.BEING_ASSIGNED);
        assertThat(reason(behind, owned, false, 0)).isEqualTo(Reason.OWNER_AWAY);
        assertThat(reason(behind, seat(ANN, true, true), true, 2)).isEqualTo(Reason.BEING_RELEASED);
        assertThat(reason(standing(5, 6, 0), owned, true, 0)).isEqualTo(Reason.NOT_CLAIMED);
        assertThat(reason(behind, owned, true, 2)).isEqualTo(Reason.IN_HAND);
        assertThat(reason(standing(5, 7, 6_000), owned, true, 0)).isEqualTo(Reason.OWNER_IDLE);
        assertThat(reason(behind, owned, true, 0)).isEqualTo(Reason.DELIVERING);
    }

    @Test
    void takesTheDateWhereAnotherBrokerTellsNoAge() {
        SeatView owned = seat(ANN, true, false);
        for (long quiet : new long[] {100, 7_000}) {
            PositionStanding told = new PositionStanding(
                    PARTITION,
                    null,
                    3,
                    3,
                    7,
                    ANN,
                    0,
                    8,
                    new PositionStanding.Lag(5, 0, 0),
                    TimeUnit.MILLISECONDS.toMicros(NOW_MILLIS - quiet),
                    PositionStanding.NOT_TOLD,
                    PositionStanding.Commit.NONE);
            assertThat(reason(told, owned, true, 0)).isEqualTo(quiet < 5_000 ? Reason.DELIVERING : Reason.OWNER_IDLE);
        }
    }

    @Test
    void givesKafkasClientsAMinuteToCommit() {
        SeatView owned = seat(ANN, true, false);
        List<MemberView> members = group(owned, true, 0).members();
        GroupView stable = new GroupView(members, List.of(owned), false, false);
        assertThat(why(standing(5, 6, 30_000), owned, false, stable).reason()).isEqualTo(Reason.DELIVERING);
        assertThat(why(standing(5, 6, 60_000), owned, false, stable).reason()).isEqualTo(Reason.OWNER_IDLE);
        assertThat(why(standing(5, 6, 0), null, false, new GroupView(members, List.of(), false, true))
                        .reason())
                .isEqualTo(Reason.BEING_ASSIGNED);
    }

    @Test
    void namesParkedKeys() {
        SeatView owned = seat(ANN, true, false);
        MemberFacts facts = group(owned, true, 0).members().get(0).facts();
        MemberView member =
                new MemberView(ANN, facts, true, 1, 1, Map.of(PARTITION, new InProgress(PARTITION, 0, 0, 3)));
        Explanation parked = why(standing(5, 7, 0), owned, false, new GroupView(List.of(member), List.of(owned)));
        assertThat(parked.reason()).isEqualTo(Reason.OWNER_IDLE);
        assertThat(parked.toString()).contains("has parked 3 keys");
    }

    @Test
    void saysWhoHoldsWhatAndForHowLong() {
        SeatView owned = seat(ANN, true, false);
        Explanation held = why(standing(5, 7, 0), owned, false, group(owned, true, 2));
        assertThat(held)
                .isEqualTo(new Explanation(
                        Reason.IN_HAND, ANN, 90_000, 2, "Member ann at 10.0.0.7 is processing 2 records."));
    }
}
