package io.millrace.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.storage.Extent;
import io.millrace.storage.LogPosition;
import io.millrace.storage.SegmentMaintenance.MovedExtents;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.file.FaultyFileOps;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Format versions 1 and 2 of the segment files: what is written today is, byte for byte, what was written when the version was made.
 * {@code -Dmillrace.rewrite=true} writes the golden files anew; that is right for a new version alone.
 */
class SegmentFormatTest {
    private static final String GOLDEN = "/golden/v1/segments/";
    private static final String GOLDEN_MOVED = "/golden/v2/segments/1073741824.moved.seg";
    private static final Path DIRECTORY = Path.of("/shard");
    private static final LogConfig CONFIG =
            new LogConfig(64 << 10, 8 << 10, 32 << 10, 4, Duration.ofSeconds(30), 16 << 10, Duration.ZERO);

    @Test
    void writesTheBytesOfVersion1() throws IOException {
        Map<Path, byte[]> written = write().files();
        assertThat(written).hasSize(2);
        for (Map.Entry<Path, byte[]> file : written.entrySet()) {
            assertGolden(GOLDEN + file.getKey().getFileName(), file.getValue());
        }
    }

    private static void assertGolden(String resource, byte[] bytes) throws IOException {
        if (Boolean.getBoolean("millrace.rewrite")) {
            Path target = Path.of("src/test/resources" + resource);
            Files.createDirectories(target.getParent());
            Files.write(target, bytes);
        } else {
            assertThat(bytes).as(resource).isEqualTo(resource(resource));
        }
    }

    /** A file of moved extents: two of one partition in a frame, one of another, and a large one. */
    @Test
    void writesTheBytesOfVersion2() throws IOException {
        FaultyFileOps disk = new FaultyFileOps();
        List<Extent> places = new ArrayList<>();
        try (var log = ShardLogs.open(DIRECTORY, CONFIG, disk, (what, cause) -> {}, LogPosition.START);
                MovedExtents target = log.moveTo(0)) {
            places.add(target.copy(7, 100, ByteBuffer.wrap(payload(1))));
            places.add(target.copy(7, 105, ByteBuffer.wrap(payload(0))));
            places.add(target.copy(-1, 0, ByteBuffer.wrap(payload(0))));
            places.add(target.copy(-1, 9, ByteBuffer.wrap(payload(3))));
            target.seal();
            target.moved();
            ByteBuffer read = ByteBuffer.allocate(50_000);
            log.read(places.get(3), 0, read);
            assertThat(read.array()).isEqualTo(payload(3));
        }
        assertThat(places)
                .extracting(Extent::position)
                .as("neighbours touch each other")
                .containsExactly(4160, 5160, 5312, 5376);
        assertGolden(GOLDEN_MOVED, Objects.requireNonNull(disk.files().get(DIRECTORY.resolve("1073741824.moved.seg"))));
    }

    @Test
    void readsTheBytesOfVersion2(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("1073741824.moved.seg");
        Files.write(file, resource(GOLDEN_MOVED));
        List<String> seen = new ArrayList<>();
        assertThat(new SegmentInspector(DiskFiles.buffered())
                        .inspect(
                                file,
                                place -> seen.add(place.verdict() + " " + place.term() + " " + place.raftIndex() + " "
                                        + place.payloadBytes())))
                .isTrue();
        assertThat(seen)
                .startsWith("FILE_HEADER 0 0 0", "MOVED 7 100 1064", "MOVED 4294967295 0 50064")
                .endsWith("FOOTER 0 0 " + SegmentFooter.PAYLOAD_BYTES);
    }

    @Test
    void aNewerVersionIsRefusedByName(@TempDir Path directory) throws IOException {
        byte[] newer = golden(SegmentName.of(0));
        ByteBuffer.wrap(newer).putInt(8, 3);
        CRC32C crc = new CRC32C();
        crc.update(newer, 0, 60);
        ByteBuffer.wrap(newer).putInt(60, (int) crc.getValue());
        Path file = directory.resolve(SegmentName.of(0));
        Files.write(file, newer);
        List<SegmentInspector.Place> seen = new ArrayList<>();
        assertThat(new SegmentInspector(DiskFiles.buffered()).inspect(file, seen::add))
                .isFalse();
        assertThat(seen).singleElement().satisfies(place -> {
            assertThat(place.verdict()).isEqualTo(SegmentInspector.Verdict.NEWER_FORMAT);
            assertThat(place.detail()).contains("format 3", "highest supported format is 2");
        });
        assertThatThrownBy(() ->
                        ShardLogs.open(directory, CONFIG, DiskFiles.direct(), (what, cause) -> {}, LogPosition.START))
                .isInstanceOfSatisfying(
                        StorageException.class,
                        e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.NEWER_FORMAT));
    }

    @Test
    void readsTheBytesOfVersion1(@TempDir Path directory) throws IOException {
        for (int file = 0; file < 2; file++) {
            Files.write(directory.resolve(SegmentName.of(file)), golden(SegmentName.of(file)));
        }
        try (var log = ShardLogs.open(directory, CONFIG, DiskFiles.direct(), (what, cause) -> {}, LogPosition.START)) {
            assertThat(log.recovery().frames()).isEqualTo(4);
            assertThat(log.recovery().cutReason()).isNull();
            for (int index = 0; index < 4; index++) {
                var frame = Objects.requireNonNull(log.find(5 + index, 100 + index));
                ByteBuffer target = ByteBuffer.allocate(frame.payload().length());
                log.read(frame.payload(), 0, target);
                assertThat(target.array()).isEqualTo(payload(index));
            }
        }
        List<SegmentInspector.Verdict> verdicts = new ArrayList<>();
        assertThat(new SegmentInspector(DiskFiles.buffered())
                        .inspect(directory.resolve(SegmentName.of(0)), place -> verdicts.add(place.verdict())))
                .isTrue();
        assertThat(verdicts)
                .containsExactly(
                        SegmentInspector.Verdict.FILE_HEADER,
                        SegmentInspector.Verdict.FRAME,
                        SegmentInspector.Verdict.FRAME,
                        SegmentInspector.Verdict.PADDING,
                        SegmentInspector.Verdict.FRAME,
                        SegmentInspector.Verdict.PADDING,
                        SegmentInspector.Verdict.FOOTER);
    }

    @Test
    void inspectsDamageAndGoesOnBehindIt() {
        FaultyFileOps disk = write();
        Path file = DIRECTORY.resolve(SegmentName.of(0));
        disk.flipBit(file, SegmentHeader.BYTES + 10, 1);
        List<String> seen = new ArrayList<>();
        assertThat(new SegmentInspector(disk)
                        .inspect(
                                file,
                                place -> seen.add(place.verdict() + " " + place.position() + "+" + place.bytes())))
                .isFalse();
        assertThat(seen)
                .startsWith("FILE_HEADER 0+4096", "INVALID 4096+128", "FRAME 4224+1088", "PADDING 5312+2880")
                .endsWith("FOOTER 12288+4096");
    }

    private static FaultyFileOps write() {
        FaultyFileOps disk = new FaultyFileOps();
        try (var log = ShardLogs.open(DIRECTORY, CONFIG, disk, (what, cause) -> {}, LogPosition.START)) {
            for (int index = 0; index < 4; index++) {
                byte[] payload = payload(index);
                CRC32C crc = new CRC32C();
                crc.update(payload);
                log.append(5 + index, 100 + index, (int) crc.getValue(), List.of(ByteBuffer.wrap(payload)));
                if (index != 0) {
                    log.flush();
                }
            }
        }
        return disk;
    }

    /** One that fills its frame, one that does not, an empty one, and one that needs a new file. */
    private static byte[] payload(int index) {
        byte[] payload = new byte[new int[] {64, 1000, 0, 50_000}[index]];
        for (int i = 0; i < payload.length; i++) {
            payload[i] = (byte) (i * 31 + index);
        }
        return payload;
    }

    private static byte[] golden(String name) throws IOException {
        return resource(GOLDEN + name);
    }

    private static byte[] resource(String name) throws IOException {
        try (InputStream stream = SegmentFormatTest.class.getResourceAsStream(name)) {
            return Objects.requireNonNull(stream, name).readAllBytes();
        }
    }
}
