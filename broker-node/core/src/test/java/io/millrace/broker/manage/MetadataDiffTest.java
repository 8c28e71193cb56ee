package io.millrace.broker.manage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.ExchangeChanges;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.name.Namespace;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MetadataDiffTest {
    private static ClusterImage after(Outcome outcome) {
        return ((Outcome.Changed) outcome).image();
    }

    /** Returns an image with bindings from the auto-delete exchange "first" to the exchange "second". */
    private static ClusterImage withBindings(int count) {
        ClusterImage image = ClusterImage.EMPTY;
        for (String name : List.of("first", "second")) {
            image = after(ExchangeChanges.put(
                    image,
                    Namespace.DEFAULT,
                    new ExchangeEntry(name, "direct", true, name.equals("first"), false, ByteString.EMPTY)));
        }
        for (int i = 0; i < count; i++) {
            image = after(ExchangeChanges.bind(
                    image,
                    Namespace.DEFAULT,
                    "first",
                    new BindingEntry(BindingEntry.Target.exchange("second"), "k" + i, ByteString.EMPTY)));
        }
        return image;
    }

    private static List<String> deletion(Caller caller, int bindings) {
        ClusterImage before = withBindings(bindings);
        return MetadataDiff.describe(
                caller, before, after(ExchangeChanges.remove(before, Namespace.DEFAULT, "second", false)), 0);
    }

    @Test
    void namesWhatADeletionTakesWithIt() {
        assertThat(deletion(Caller.BROKER, 1))
                .containsExactly(
                        "Deletes the auto-delete direct exchange first.",
                        "Deletes the direct exchange second.",
                        "Removes the binding from first to exchange second for the key 'k0'.");
    }

    @Test
    void countsWhatTheCallerMayNotDescribe() {
        assertThat(deletion(Caller.UNKNOWN, 1))
                .containsExactly("Deletes 2 other exchanges.", "Removes 1 other binding.");
    }

    @Test
    void countsTheRestOfALongList() {
        assertThat(deletion(Caller.BROKER, 25)).hasSize(13).endsWith("Removes 15 other bindings.");
    }

    /** Returns an image with a data shard for each list of replicas. */
    private static ClusterImage withShards(List<List<Integer>> replicas) {
        return after(BrokerTransitions.form(
                ClusterImage.EMPTY,
                new UUID(1, 1),
                IntStream.range(0, replicas.size())
                        .mapToObj(i -> new ShardEntry(i + 1, ShardEntry.Kind.DATA, replicas.get(i)))
                        .toList()));
    }

    @Test
    void countsAChangedShardOnceAndIgnoresTheOrderOfFollowers() {
        ClusterImage before = withShards(Collections.nCopies(4, List.of(1, 2, 3)));
        ClusterImage after = withShards(
                List.of(List.of(1, 3, 2), List.of(2, 1, 3), List.of(3, 1, 2), List.of(4, 2, 3), List.of(1, 2, 4)));

        assertThat(MetadataDiff.describe(Caller.BROKER, before, after, 0))
                .containsExactly(
                        "Adds 1 shard.", "Moves replicas of 1 shard.", "Changes the preferred leader of 2 shards.");
    }

    @Test
    void equalImagesHaveNoDifference() {
        assertThat(MetadataDiff.describe(Caller.BROKER, withBindings(2), withBindings(2), 0))
                .isEmpty();
    }
}
