package io.millrace.replication.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.EntrySequence;
import io.millrace.replication.payload.ShardPayloads;
import io.millrace.replication.ratis.recovery.DirectoryForce;
import io.millrace.replication.ratis.recovery.SegmentBytes;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.statemachine.StateMachine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShardDataApiTest {
    @TempDir
    Path directory;

    private final List<String> failStops = new ArrayList<>();
    private boolean failing;
    private boolean isLeader;
    private FileShardLog shardLog;
    private ShardPayloads payloads;
    private ShardDataApi data;

    @BeforeEach
    void open() throws Exception {
        shardLog = new FileShardLog(directory.resolve("frames"), call -> {
            if (failing) {
                throw new IllegalStateException(call);
            }
        });
        payloads = new ShardPayloads(0, shardLog, (term, index) -> null, System::nanoTime);
        data = new ShardDataApi(
                "shard/0",
                payloads,
                null,
                new DirectoryForce(directory),
                new EntrySequence(),
                entry -> {},
                () -> isLeader,
                (what, cause) -> failStops.add(what));
    }

    @Test
    void overridesEveryMethodOfDataApi() {
        List<Method> inherited = Arrays.stream(StateMachine.DataApi.class.getMethods())
                .filter(method -> !Modifier.isStatic(method.getModifiers()))
                .toList();
        assertThat(inherited)
                .hasSizeGreaterThanOrEqualTo(9)
                .allSatisfy(
                        method -> assertThat(ShardDataApi.class.getMethod(method.getName(), method.getParameterTypes()))
                                .as("%s", method)
                                .extracting(Method::getDeclaringClass)
                                .isEqualTo(ShardDataApi.class));
    }

    @Test
    void aRequestCountsInlinePayloadsWithTheirEscapes() {
        byte[] escaped = new byte[1_000];
        Arrays.fill(escaped, (byte) 0x08);
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder();
        for (int index = 0; index < 10; index++) {
            request.addEntries(SegmentBytes.proposal(1, index, escaped, true));
        }

        assertThat(data.withPayloads(request.build(), 4_000).getEntriesCount()).isEqualTo(2);
    }

    @Test
    void readNeverFails() {
        failing = true;
        LogEntryProto entry = LogEntryProto.newBuilder().setIndex(7).build();
        assertThat(data.read(entry)).isCompletedWithValue(ShardDataApi.TOKEN);
        assertThat(data.read(entry, null)).isCompletedWithValue(ShardDataApi.TOKEN);
        assertThat(failStops).isEmpty();
    }

    @Test
    void stopsTheNodeWhenAPayloadCannotBeForcedOrTruncated() {
        payloads.append(1, 3, 0, List.of(ByteBuffer.allocate(1)), /* isInline= */ false);
        failing = true;
        assertStops(data.flush(3));
        assertStops(data.truncate(3));
    }

    @Test
    void stopsTheNodeWhenAnEntryComesWithoutItsProposal() {
        assertStops(data.write(LogEntryProto.newBuilder().setIndex(7).build()));
    }

    @Test
    void stopsTheNodeBeforeALeaderTruncatesItsLog() {
        assertThat(data.truncate(3)).isCompleted();
        isLeader = true;
        assertStops(data.truncate(3));
    }

    private void assertStops(CompletableFuture<?> future) {
        assertThat(future).failsWithin(Duration.ofSeconds(30)).withThrowableOfType(ExecutionException.class);
        assertThat(failStops).hasSize(1);
        failStops.clear();
    }
}
