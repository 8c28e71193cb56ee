package io.millrace.replication.mirror;

import static io.millrace.replication.ShardRig.P0;
import static io.millrace.replication.ShardRig.P1;
import static io.millrace.replication.ShardRig.TOPIC;
import static io.millrace.replication.state.mode.WriteMode.MIRROR;
import static io.millrace.replication.state.mode.WriteMode.READ_ONLY;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.record.BatchHeader;
import io.millrace.replication.TestBatches;
import io.millrace.replication.state.AppendPart;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.ShardCommand.CreatePartitions;
import io.millrace.replication.state.ShardCommand.NewPartition;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.ShardCommand.TrimPartition;
import io.millrace.replication.state.codec.HeaderCodec;
import io.millrace.replication.state.mirror.MirrorCommand.MirrorPositions;
import io.millrace.replication.state.mirror.MirrorCommand.PutMirrorProgress;
import io.millrace.replication.state.mirror.MirrorCommand.SetWriteMode;
import io.millrace.replication.state.mirror.MirrorProgress;
import io.millrace.replication.state.snapshot.ShardExport;
import io.millrace.replication.write.SteppedShard;
import io.millrace.storage.Family;
import io.millrace.storage.PartitionIndex;
import io.millrace.testing.ManualTime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** The bytes of write modes and mirrors in entries, rows and snapshots. A released line of the file never changes. */
class MirrorFormatsTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/mirrors.txt");
    private static final HexFormat HEX = HexFormat.of();

    @Test
    void bytesAreThoseOfTheGoldenFile() throws IOException {
        List<String> lines = new ArrayList<>();
        ByteBuffer batch = TestBatches.at(500, 4, TestBatches.transactional(7, 0, 9, "k", "v"));
        CreatePartitions create = new CreatePartitions(
                List.of(new NewPartition(P0, 1_000, 0, MIRROR, 1), new NewPartition(P1, 1_000, 0, MIRROR, 1)));
        EntryHeader header = new EntryHeader(
                9,
                List.of(AppendPart.ofMirrored(BatchHeader.read(batch, batch.position()), 1, 4)),
                List.of(create, new TrimPartition(P0, 500, 1)));
        assertThat(HeaderCodec.decode(HeaderCodec.encode(header))).isEqualTo(header);
        lines.add("entry " + HEX.formatHex(HeaderCodec.encode(header)));

        SteppedShard shard = new SteppedShard(1, new ManualTime(), result -> {});
        shard.execute(create);
        shard.immediately(() -> shard.shard.append(new NewBatch(P0, batch, 0).mirrored(1), 0))
                .join();
        shard.execute(new MirrorPositions(TOPIC, 6, List.of(new StoredPosition(P0, 1, 4, ""))));
        shard.execute(new PutMirrorProgress(
                List.of(new PutMirrorProgress.Entry(P0, 1, new MirrorProgress(0, 2, 3, 4, true, "p", "f")))));
        shard.execute(new SetWriteMode(TOPIC, new TreeMap<>(Map.of(1, 2_000)), READ_ONLY, 2, false));
        try (PartitionIndex.View rows = shard.index.view()) {
            rows.scan(
                    Family.PARTITIONS,
                    new byte[] {'M'},
                    new byte[] {'Q'},
                    (key, value) -> lines.add("row " + HEX.formatHex(key) + " " + HEX.formatHex(value)));
            new ShardExport(rows, Map.of()).writeFull(entry -> {
                if (entry.hasPartition()) {
                    lines.add("snapshot " + HEX.formatHex(entry.toByteArray()));
                }
            });
        }

        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(GOLDEN, lines);
        }
        assertThat(lines).isEqualTo(Files.readAllLines(GOLDEN));
    }
}
