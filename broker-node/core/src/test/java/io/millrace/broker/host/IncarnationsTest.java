package io.millrace.broker.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica that begins empty where there was one before has another incarnation, whatever became of the files. */
final class IncarnationsTest {
    @TempDir
    Path root;

    private final Random random = new Random(1);

    private DataDirectory open() {
        return DataDirectory.open(root, null, 1, 2, 4711, new Random(2));
    }

    @Test
    void theFileHoldsWhatWasWritten() {
        Incarnations some = new Incarnations(7, new TreeMap<>())
                .withFirst(Set.of(0, 1, 2))
                .withEmpty(1, random)
                .without(2);
        assertThat(Incarnations.parse(7, some.text(), "replicas")).isEqualTo(some);
        assertThat(some.of(0)).isEqualTo(7);
        assertThat(some.of(1)).isNotEqualTo(7);
        assertThat(some.shards()).containsExactly(0, 1);
    }

    @Test
    void onlyTheFirstReplicaHasTheIncarnationOfTheDirectory() throws Exception {
        int first;
        int second;
        try (DataDirectory directory = open()) {
            first = directory.identity().incarnation();
            directory.beginReplica(1, random);
            assertThat(directory.incarnation(1)).isEqualTo(first);
            directory.beginReplica(1, random);
            assertThat(directory.incarnation(1)).as("its files are there").isEqualTo(first);
            directory.deleteReplica(1);
            assertThat(directory.shards()).isEmpty();
        }
        try (DataDirectory directory = open()) {
            directory.beginReplica(1, random);
            second = directory.incarnation(1);
            assertThat(second).isNotEqualTo(first);
            directory.beginReplica(2, random);
        }
        Files.delete(root.resolve("shards/1"));
        try (DataDirectory directory = open()) {
            assertThat(directory.isLost(1)).isTrue();
            assertThat(directory.isLost(2)).isFalse();
            assertThat(directory.shards()).containsExactly(1, 2);
            assertThat(directory.incarnation(1)).as("as the others know it").isEqualTo(second);
            directory.beginReplica(1, random);
            assertThat(directory.incarnation(1)).isNotIn(first, second);
        }
        Files.delete(root.resolve("shards/1"));
        Files.delete(root.resolve("shards/2"));
        Files.delete(root.resolve("shards"));
        try (DataDirectory directory = open()) {
            assertThat(directory.hasBegun()).isTrue();
            assertThat(directory.shards()).containsExactly(1, 2);
        }
    }

    /** The first releases did not write which replicas there are. */
    @Test
    void aDirectoryOfTheFirstReleasesKeepsItsReplicasAndMissesTheOthers() {
        int first;
        try (DataDirectory directory = open()) {
            first = directory.identity().incarnation();
            directory.begun();
        }
        assertThat(root.resolve("shards/1").toFile().mkdir()).isTrue();
        try (DataDirectory directory = open()) {
            assertThat(directory.incarnation(1)).isEqualTo(first);
            assertThat(directory.isLost(1)).isFalse();
            assertThat(directory.isLost(0)).isTrue();
            directory.noteReplicas(new TreeSet<>(Set.of(0, 1, 2)));
            directory.beginReplica(0, random);
            assertThat(directory.incarnation(0)).isNotEqualTo(first);
        }
    }
}
