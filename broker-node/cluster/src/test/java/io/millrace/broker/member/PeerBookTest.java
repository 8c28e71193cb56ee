package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.BrokerAddresses;
import io.millrace.broker.cluster.Caller;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PeerBookTest {
    private static final UUID CLUSTER = new UUID(1, 2);

    private final List<Caller> callers = new ArrayList<>();
    private ClusterImage image = ClusterImage.EMPTY;
    private final PeerBook book = new PeerBook(
            at(1, "here"),
            new Formation(
                    CLUSTER,
                    1,
                    List.of(at(1, "one"), at(2, "two"), at(3, "three")),
                    Formats.NEWEST,
                    SecurityLevel.OPEN),
            () -> image,
            () -> callers);

    private static Peer at(int broker, String host) {
        return new Peer(broker, 1, host, 7072, 7073, 7074);
    }

    private void register(Peer peer) {
        BrokerEntry entry = BrokerEntry.of(peer.broker(), peer.incarnation(), "", peer.host(), 7070, peer);
        image = ((ClusterImage.Outcome.Changed) BrokerTransitions.register(image, entry)).image();
    }

    @Test
    void aFoundAddressAppliesUntilTheMetadataRecordsIt() {
        register(at(2, "two"));
        book.found(at(2, "moved"));
        register(at(3, "three"));
        assertThat(book.of(2)).isEqualTo(InetSocketAddress.createUnresolved("moved", 7073));
        assertThat(book.isRecorded()).isFalse();

        register(at(2, "moved"));
        assertThat(book.isRecorded()).isTrue();
        register(at(2, "moved-again"));
        assertThat(book.peer(2)).isEqualTo(at(2, "moved-again"));
    }

    @Test
    void aFoundAddressCanBeGivenUp() {
        book.found(at(2, "moved"));
        book.found(at(3, "gone"));
        book.keepFound(Set.of(2));

        assertThat(book.all()).containsEntry(2, at(2, "moved")).containsEntry(3, at(3, "three"));
    }

    @Test
    void theNewestMetadataAppliesInWhateverOrderItArrives() {
        register(at(2, "first"));
        book.learn(new BrokerAddresses(image.version() + 1, List.of(at(2, "second"))));
        book.learn(new BrokerAddresses(image.version(), List.of(at(2, "first"))));
        assertThat(book.peer(2)).isEqualTo(at(2, "second"));

        register(at(2, "second"));
        register(at(2, "third"));
        assertThat(book.peer(2)).isEqualTo(at(2, "third"));
    }

    @Test
    void aFormerDataDirectoryIsNotFollowed() {
        Peer replacement = new Peer(2, 9, "two", 7072, 7073, 7074);
        register(at(2, "two"));
        register(replacement);
        book.found(at(2, "elsewhere"));

        assertThat(book.peer(2)).isEqualTo(replacement);
    }

    @Test
    void aBrokerWithoutMetadataPassesOnWhatItHasFound() {
        book.found(at(4, "four"));

        assertThat(book.whereabouts().brokers())
                .containsExactly(at(1, "here"), at(2, "two"), at(3, "three"), at(4, "four"));
    }

    @Test
    void candidatesComeFromReportsAndFromTheNewestCallOfEachMissingMember() {
        callers.add(new Caller(new UUID(9, 9), 3, at(3, "foreign").address(), null, false));
        callers.add(new Caller(CLUSTER, 3, at(3, "called").address(), null, false));
        callers.add(new Caller(CLUSTER, 3, at(3, "called-earlier").address(), null, false));
        callers.add(new Caller(CLUSTER, 2, at(2, "responds").address(), null, false));
        BrokerAddresses report = new BrokerAddresses(0, List.of(at(1, "one"), at(2, "two"), at(4, "reported")));

        assertThat(book.candidates(Map.of(2, report)))
                .extracting(address -> address.host())
                .containsExactlyInAnyOrder("three", "called", "reported");
    }
}
