package io.millrace.broker.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class MachineTest {
    private static final long MIB = 1 << 20;

    /** The launcher sets no limit for direct memory, so it equals the heap. */
    private static Machine machine(int cores, long memoryMib, long heapMib) {
        return new Machine(cores, memoryMib * MIB, heapMib * MIB, heapMib * MIB);
    }

    private static long tailBytes(Machine machine, int replicas) {
        BrokerConfig config =
                new ConfigLoader(machine).set("data-directory", "/data").load();
        return machine.tailBytes(replicas, config.limits().bytesInFlight());
    }

    @Test
    void aLimitThatTheJvmMissedLowersTheMemory() {
        long seenBytes = ThisJvm.machine().memoryBytes();

        assertThat(ThisJvm.machine(seenBytes - MIB).memoryBytes()).isEqualTo(seenBytes - MIB);
        assertThat(ThisJvm.machine(seenBytes + MIB).memoryBytes()).isEqualTo(seenBytes);
    }

    @ParameterizedTest
    @CsvSource({
        "1, 512, 256, 1, 16, 16, 4 1 1 2 2",
        "2, 2048, 1024, 1, 64, 64, 4 1 1 2 2",
        "2, 24576, 1011, 1, 64, 64, 4 1 1 2 2",
        "8, 16384, 256, 2, 16, 64, 4 4 2 4 2",
        "8, 16384, 4096, 2, 256, 256, 16 4 2 4 2",
        "16, 32768, 512, 2, 34, 128, 8 8 4 8 4",
        "16, 65536, 1024, 4, 34, 256, 17 8 4 8 4",
        "16, 65536, 8192, 4, 273, 512, 32 8 4 8 4",
        "64, 2048, 1024, 2, 46, 100, 11 11 4 8 8",
        "64, 262144, 16384, 8, 273, 2048, 64 16 4 8 8"
    })
    void sizesFollowCoresAndMemory(
            int cores, long memoryMib, long heapMib, int shards, long tailMib, long indexMib, String threads) {
        Machine machine = machine(cores, memoryMib, heapMib);

        assertThat(machine.shards()).isEqualTo(shards);
        assertThat(tailBytes(machine, 3 * shards) / MIB).isEqualTo(tailMib);
        assertThat(machine.indexBytes() / MIB).isEqualTo(indexMib);
        assertThat(List.of(
                        machine.readerThreads(),
                        machine.validationThreads(),
                        machine.raftThreads(),
                        machine.payloadThreads(),
                        machine.indexThreads()))
                .map(Object::toString)
                .containsExactly(threads.split(" "));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 8, 12, 16, 32, 64})
    void theSumFitsTheMemoryAndTheDirectMemoryLimit(int cores) {
        for (long memoryMib = 512; memoryMib <= 256 << 10; memoryMib *= 2) {
            for (long heapMib = 256; heapMib <= memoryMib / 2; heapMib *= 2) {
                Machine machine = machine(cores, memoryMib, heapMib);
                for (int replicas : List.of(machine.shards(), 3 * machine.shards())) {
                    long direct = replicas * tailBytes(machine, replicas) + 16 * MIB * machine.arenas(16 * MIB);

                    assertThat(direct).as("%s", machine).isLessThan(machine.directLimitBytes() * 55 / 100);
                    assertThat(machine.heapBytes() + 160 * MIB + machine.indexBytes() + direct)
                            .as("%s", machine)
                            .isLessThan(machine.memoryBytes());
                }
            }
        }
    }

    @Test
    void aSmallBrokerDividesItsMemoryAmongTheReplicasOfALargeCluster() {
        Machine small = machine(2, 4096, 1024);

        assertThat(24 * tailBytes(small, 24)).isLessThan(small.directLimitBytes() / 2);
        assertThat(small.hasRoomFor(24)).isTrue();
        assertThat(small.hasRoomFor(48)).isFalse();
    }

    @Test
    void anExplicitDirectMemoryLimitApplies() {
        Machine machine = new Machine(64, 65_536 * MIB, 8192 * MIB, 240 * MIB);

        assertThat(machine.shards()).isEqualTo(2);
        assertThat(tailBytes(machine, 3)).isEqualTo(32 * MIB);
    }

    @Test
    void aHeapThatFillsTheContainerLeavesTheSmallestSizes() {
        Machine machine = machine(64, 512, 1024);

        assertThat(machine.hasRoomFor(1)).isFalse();
        assertThat(machine.shards()).isEqualTo(1);
        assertThat(machine.indexBytes()).isEqualTo(16 * MIB);
        assertThat(tailBytes(machine, 1)).isEqualTo(16 * MIB);
    }
}
