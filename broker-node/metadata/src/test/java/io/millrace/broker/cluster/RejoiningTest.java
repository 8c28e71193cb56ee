package io.millrace.broker.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.Forming.Answer;
import io.millrace.broker.cluster.Forming.Decision;
import io.millrace.broker.config.ConfigLoader;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.peer.PeerTimes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What a seed with an empty directory makes of the brokers that call it. */
final class RejoiningTest {
    private static final UUID FORMER = new UUID(7, 7);
    private static final UUID OTHER = new UUID(8, 8);
    private static final Member EMPTY = seed(null, SecurityLevel.OPEN, false);

    private static Peer peer(int broker, int incarnation) {
        return new Peer(broker, incarnation, "host-" + broker, 7072, 7073, 7074);
    }

    private static Address address(int broker) {
        return peer(broker, 1).address();
    }

    private static Member seed(@Nullable UUID wanted, @Nullable SecurityLevel security, boolean hasData) {
        return new Member(
                peer(1, 999), wanted, List.of(new Address("seed", 7072)), 1, Formats.NEWEST, security, null, hasData);
    }

    private static Formation formation(UUID cluster) {
        return new Formation(cluster, 1, List.of(peer(1, 101)), 1, SecurityLevel.OPEN);
    }

    private static Caller caller(UUID cluster, int broker) {
        return new Caller(cluster, broker, address(broker), address(1), false);
    }

    private static Map<Address, Answer> answerOf(int broker, UUID cluster) {
        Member member = new Member(
                peer(broker, 1), null, List.of(), 1, Formats.NEWEST, SecurityLevel.OPEN, formation(cluster), false);
        return Map.of(address(broker), new Answer.Told(member));
    }

    private static Rejoining called(Member self, Caller... callers) {
        return new Rejoining(self, List.of(callers));
    }

    private static String waits(Decision decision) {
        assertThat(decision).isInstanceOf(Decision.Wait.class);
        return ((Decision.Wait) decision).why();
    }

    @Test
    void aSeedAgreesToFormOnlyAfterListeningInVain() {
        assertThat(called(EMPTY).objection(false)).contains("cluster.form-delay");
        assertThat(called(EMPTY).objection(true)).isNull();
        assertThat(called(EMPTY, Caller.named(FORMER, 2)).objection(true)).contains(FORMER.toString());
    }

    @Test
    void theDefaultDelayOutlastsALostAttemptOfAMemberAndItsLongestPause() {
        Duration delay = new ConfigLoader(2, 256L << 20)
                .set("data-directory", "data")
                .load()
                .peers()
                .formDelay();
        PeerTimes times = PeerTimes.standard();
        assertThat(delay).isGreaterThan(Duration.ofMillis((long) times.connect() + times.retryMax()));
    }

    @Test
    void aSeedJoinsTheClusterOfItsCaller() {
        Rejoining rejoining = called(EMPTY, Caller.named(FORMER, 3), caller(FORMER, 2));
        assertThat(rejoining.addresses()).containsExactly(address(2));
        assertThat(rejoining.decide(answerOf(2, FORMER))).isEqualTo(new Decision.Join(formation(FORMER)));
    }

    @Test
    void aSeedWaitsIfTheCallerIsNotFoundAtItsAddress() {
        Rejoining rejoining = called(EMPTY, caller(FORMER, 2));
        for (Map<Address, Answer> answers : List.<Map<Address, Answer>>of(
                answerOf(2, OTHER),
                Map.of(address(2), new Answer.Told(EMPTY)),
                Map.of(address(2), new Answer.Silent("down")),
                Map.of(address(2), new Answer.Refused(Fault.of(ErrorCode.BROKER_ID_IN_USE, "", "taken"))))) {
            assertThat(waits(rejoining.decide(answers)))
                    .contains("broker 2 of cluster " + FORMER, "add a running member to cluster.seeds");
        }
    }

    @Test
    void aCallForAnotherAddressPreventsFormingButIsNotFollowed() {
        Rejoining stray = called(EMPTY, new Caller(OTHER, 2, address(2), address(9), false));
        assertThat(stray.objection(true)).isNotNull();
        assertThat(stray.addresses()).isEmpty();
        assertThat(stray.decide(answerOf(2, OTHER))).isInstanceOf(Decision.Wait.class);
        assertThat(called(EMPTY, new Caller(FORMER, 2, address(2), new Address("seed", 7072), false))
                        .addresses())
                .containsExactly(address(2));
    }

    @Test
    void aSeedThatIsToBeSecuredFollowsOnlyCallersWithCertificates() {
        Caller certified = new Caller(FORMER, 3, address(3), address(1), true);
        Rejoining rejoining = called(seed(null, SecurityLevel.ALL, false), caller(OTHER, 2), certified);
        assertThat(rejoining.addresses()).containsExactly(address(3));
        assertThat(rejoining.decide(answerOf(3, FORMER))).isInstanceOf(Decision.Join.class);
        assertThat(called(seed(null, null, false), caller(FORMER, 2)).addresses())
                .as("a seed without a certificate, whose cluster is open")
                .containsExactly(address(2));
    }

    @Test
    void theConfiguredClusterIdChoosesAmongCallers() {
        Caller[] both = {caller(OTHER, 3), caller(FORMER, 2)};
        assertThat(waits(called(EMPTY, both).decide(answerOf(2, FORMER)))).contains("Set cluster.id");
        assertThat(called(seed(FORMER, SecurityLevel.OPEN, false), both).decide(answerOf(2, FORMER)))
                .isEqualTo(new Decision.Join(formation(FORMER)));
        assertThat(called(seed(new UUID(9, 9), SecurityLevel.OPEN, false), both).objection(true))
                .isNull();
    }

    @Test
    void aBackupFromBeforeTheClusterIsRefusedOnlyByItsOwnCluster() {
        Member backup = seed(FORMER, SecurityLevel.OPEN, true);
        assertThat(called(backup, Caller.named(FORMER, 2)).decide(Map.of()))
                .isInstanceOfSatisfying(
                        Decision.Refuse.class,
                        refusal -> assertThat(refusal.fault().code()).isEqualTo(ErrorCode.WRONG_CLUSTER));
        assertThat(called(backup, caller(OTHER, 2)).callers()).isEmpty();
    }

    @Test
    void onlyTheNewestCallersAreAsked() {
        Caller[] many =
                IntStream.range(2, 100).mapToObj(id -> caller(FORMER, id)).toArray(Caller[]::new);
        assertThat(called(EMPTY, many).addresses()).containsExactly(address(2), address(3), address(4), address(5));
    }

    @Test
    void aSeedAgreesToFormOnlyIfEveryContactIsInNoCluster() {
        Contacts fresh = new Contacts(Map.of(address(2), new Answer.Told(EMPTY)));
        assertThat(fresh.objection()).isNull();
        assertThat(fresh.addMembersTo(Map.of())).as("a contact is no founder").isEmpty();
        assertThat(new Contacts(Map.of(address(2), new Answer.Silent("down"))).objection())
                .contains("host-2:7072", "cluster.contacts");
    }

    @Test
    void aSeedJoinsTheClusterOfAContactThatHasNotCalled() {
        Map<Address, Answer> answers =
                new Contacts(answerOf(2, FORMER)).addMembersTo(Map.of(address(1), new Answer.Told(EMPTY)));
        assertThat(Forming.decide(EMPTY, answers, OTHER)).isEqualTo(new Decision.Join(formation(FORMER)));
    }
}
