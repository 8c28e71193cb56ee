package io.millrace.broker.metadata.replica;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static io.millrace.broker.metadata.image.ClusterImageTest.formed;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.backup.ErasedTopics;
import io.millrace.broker.metadata.backup.ErasedTopics.Erasure;
import io.millrace.broker.metadata.backup.codec.BackupCodec;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.BackupRow;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.storage.index.MemoryRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The state of backups as entries, as a row and between brokers. */
final class BackupRowsTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/v3/backups.txt");
    private static final UUID FIRST = new UUID(1, 1);
    private static final UUID SECOND = new UUID(2, 2);
    private static final UUID TOPIC = new UUID(3, 3);

    private final ClusterImage bare = changed(formed(1).raiseFormats(3));
    private final ClusterImage started = after(bare, putRepository(FIRST, 0), begin(1));

    private static BackupCommand.Builder command() {
        return BackupCommand.newBuilder();
    }

    private static BackupCommand.Builder putRepository(UUID id, int replaced) {
        return command()
                .setPutRepository(BackupCommand.PutRepository.newBuilder()
                        .setId(IdBytes.of(id))
                        .setReplaced(replaced));
    }

    private static BackupCommand.Builder begin(long number) {
        return command().setBegin(BackupRow.Begun.newBuilder().setNumber(number).setToken(100 + number));
    }

    /** Reports a manifest with the token of {@link #begin} in the first repository. */
    private static BackupCommand.Builder fence(long number) {
        return command()
                .setFence(BackupCommand.Fence.newBuilder()
                        .setRepository(1)
                        .setManifest(begin(number).getBegin()));
    }

    private static BackupCommand.Builder erased(UUID topic) {
        return command().setErasedTopic(IdBytes.of(topic));
    }

    private static BackupCommand.Builder cleaned(long restorePoint) {
        return command()
                .setCleaned(BackupCommand.Cleaned.newBuilder()
                        .setRestorePoint(restorePoint)
                        .addTopicIds(IdBytes.of(TOPIC)));
    }

    private static byte[] entry(BackupCommand.Builder command) {
        return MetadataEntry.newBuilder()
                .setFormat(1)
                .setBackup(command)
                .build()
                .toByteArray();
    }

    private static Outcome apply(ClusterImage image, BackupCommand.Builder command) {
        return EntryDecision.decide(image, entry(command)).outcomes().get(0);
    }

    /** Applies commands, each of which must change the image once, and not again. */
    private static ClusterImage after(ClusterImage image, BackupCommand.Builder... commands) {
        ClusterImage next = image;
        for (BackupCommand.Builder command : commands) {
            next = changed(apply(next, command));
            assertThat(apply(next, command)).isInstanceOf(Outcome.Unchanged.class);
        }
        return next;
    }

    @Test
    void bytesAreThoseOfTheThirdFormatAndReadBack() throws IOException {
        BackupCommand.Builder[] commands = {
            command()
                    .setRegisterUrl(BackupRow.StoreUrl.newBuilder().setBroker(1).setUrl("s3://b/p")),
            putRepository(FIRST, 0),
            begin(1),
            erased(TOPIC),
            begin(2),
            cleaned(2),
            command().setKeepFrom(1),
            fence(9)
        };
        ClusterImage image = after(bare, commands);
        List<String> lines = new ArrayList<>();
        Stream.concat(Stream.of(commands), Stream.of(command().setTakeSnapshot(2)))
                .forEach(command -> lines.add("entry " + HexFormat.of().formatHex(entry(command))));
        lines.add("row "
                + HexFormat.of().formatHex(MetadataCodec.clusterRow(image).toByteArray()));
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(GOLDEN, lines);
        }
        assertThat(Files.readAllLines(GOLDEN)).isEqualTo(lines);

        MemoryRows rows = new MemoryRows();
        MetadataRows.write(rows, ClusterImage.EMPTY, image);
        assertThat(MetadataRows.read(rows)).isEqualTo(image);
        ImageParts stream = new ImageParts();
        assertThat(ImageParts.split(image, ClusterImage.EMPTY).stream()
                        .flatMap(part -> Stream.ofNullable(stream.add(part))))
                .containsExactly(image);
    }

    @Test
    void nothingIsStoredWithoutAnObjectStore() {
        assertThat(MetadataCodec.clusterRow(bare).hasBackups()).isFalse();
        assertThat(apply(bare, erased(TOPIC))).isInstanceOf(Outcome.Unchanged.class);
    }

    @Test
    void numbersRiseAndOnlyTheLastTokensAreKept() {
        ClusterImage image = started;
        for (int number = 2; number <= 20; number++) {
            image = after(image, begin(number));
        }

        assertThat(image.backups().begun()).hasSize(BackupState.KEPT_TOKENS);
        assertThat(image.backups().lastNumber()).isEqualTo(20);
        assertThat(apply(image, begin(2))).isInstanceOf(Outcome.Refused.class);
        assertThat(apply(image, command().setTakeSnapshot(19))).isInstanceOf(Outcome.Refused.class);
        assertThat(apply(image, command().setKeepFrom(21))).isInstanceOf(Outcome.Refused.class);
        assertThat(apply(after(image, command().setKeepFrom(9)), command().setKeepFrom(8)))
                .isInstanceOf(Outcome.Unchanged.class);
    }

    @Test
    void onlyAManifestOfAnotherWriterFences() {
        ClusterImage image = after(bare, putRepository(FIRST, 0), begin(5), begin(6));
        BackupCommand.Builder otherToken = fence(6);
        otherToken.getFenceBuilder().getManifestBuilder().setToken(1);

        assertThat(apply(image, fence(6))).isInstanceOf(Outcome.Unchanged.class);
        assertThat(apply(image, fence(4))).as("its token is forgotten").isInstanceOf(Outcome.Unchanged.class);
        assertThat(after(image, fence(7)).backups().isFenced()).isTrue();
        assertThat(after(image, otherToken).backups().isFenced()).isTrue();
    }

    @Test
    void onlyANewRepositoryLiftsTheFence() {
        ClusterImage fenced = after(started, fence(9));
        assertThat(apply(fenced, begin(2))).isInstanceOf(Outcome.Refused.class);
        assertThat(apply(fenced, command().setKeepFrom(1))).isInstanceOf(Outcome.Refused.class);
        assertThat(apply(fenced, putRepository(SECOND, 0))).isInstanceOf(Outcome.Refused.class);

        ClusterImage moved = after(fenced, putRepository(SECOND, 1), begin(2));

        assertThat(moved.backups().repositories()).containsExactly(FIRST, SECOND);
        assertThat(apply(moved, fence(9))).isInstanceOf(Outcome.Unchanged.class);
        assertThat(apply(moved, putRepository(FIRST, 2))).isInstanceOf(Outcome.Refused.class);
    }

    @Test
    void anErasureIsKeptUntilNoRestorePointPrecedesIt() {
        ClusterImage image = after(started, erased(TOPIC));
        assertThat(apply(image, cleaned(1))).isInstanceOf(Outcome.Unchanged.class);

        image = after(image, begin(2), begin(3), cleaned(3), command().setKeepFrom(2));
        assertThat(image.backups().erasures().of(TOPIC)).isEqualTo(new Erasure(1, 3));
        assertThat(after(image, command().setKeepFrom(3)).backups().erasures()).isEqualTo(ErasedTopics.NONE);
        assertThat(after(image, erased(TOPIC), command().setKeepFrom(3))
                        .backups()
                        .erasures()
                        .of(TOPIC))
                .isEqualTo(new Erasure(3, 0));
    }

    @Test
    void tooManyErasuresBecomeOneOfAllTopics() {
        BackupState state = started.backups();
        for (int i = 1; i <= 501; i++) {
            state = state.erased(new UUID(9, i));
        }

        assertThat(state.erasures().byTopic()).containsOnlyKeys(ErasedTopics.ALL_TOPICS);
        assertThat(state.erasures().of(new UUID(9, 1))).isEqualTo(new Erasure(1, 0));
    }

    private static BackupCommand.Builder verified(long restorePoint, String damage) {
        BackupCommand.Builder command = command();
        command.getVerifiedBuilder()
                .setRepository(1)
                .getVerificationBuilder()
                .setRestorePoint(restorePoint)
                .setDamage(damage);
        return command;
    }

    @Test
    void damageIsKeptUntilAVerificationClearsItsPack() {
        BackupRow.Pack pack = BackupRow.Pack.newBuilder()
                .setRepository(1)
                .setNumber(2)
                .setRandom(3)
                .build();
        BackupCommand.Builder found = verified(1, "x");
        found.getVerifiedBuilder().getVerificationBuilder().addDamagedPacks(pack);
        BackupCommand.Builder repaired = verified(3, "");
        repaired.getVerifiedBuilder().addCleared(pack);

        ClusterImage sampled = after(changed(started.raiseFormats(4)), found, verified(2, ""));

        BackupRow row = BackupCodec.row(sampled.backups());
        assertThat(HexFormat.of().formatHex(row.toByteArray()))
                .endsWith("aa011408022a0178320d08011002190300000000000000");
        assertThat(BackupCodec.state(row)).isEqualTo(sampled.backups());
        assertThat(after(sampled, repaired).backups().verification())
                .isEqualTo(repaired.getVerified().getVerification());
    }
}
