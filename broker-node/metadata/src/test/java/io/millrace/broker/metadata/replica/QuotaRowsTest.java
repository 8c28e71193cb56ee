package io.millrace.broker.metadata.replica;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static io.millrace.broker.metadata.image.ClusterImageTest.formed;
import static io.millrace.broker.metadata.image.ClusterImageTest.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.User;
import io.millrace.broker.metadata.image.AccessChanges;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.NamespaceChanges;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.quota.QuotaCodec;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKey;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.storage.Family;
import io.millrace.storage.index.MemoryRows;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Quotas as entries, as rows and between brokers. */
final class QuotaRowsTest {
    private static final Path GOLDEN = Path.of("src/test/resources/golden/v3/quotas.txt");
    private static final Namespace ACME = new Namespace("acme");
    private static final QuotaKey PARTITIONS =
            new QuotaEntity(QuotaEntity.Type.NAMESPACE, "*").key(QuotaKind.PARTITIONS);
    private static final QuotaKey STORED = QuotaEntity.of(ACME).key(QuotaKind.STORED_BYTES);
    private static final QuotaKey IN = QuotaEntity.ofUser("ann").key(QuotaKind.BYTES_IN);
    private static final QuotaKey OUT = QuotaEntity.ofUser("*").key(QuotaKind.BYTES_OUT);
    private static final Map<QuotaKey, OptionalLong> ALL = Map.of(
            PARTITIONS,
            OptionalLong.of(4),
            STORED,
            OptionalLong.of(0),
            IN,
            OptionalLong.of(1_000),
            OUT,
            OptionalLong.of(1L << 40));

    private final ClusterImage bare =
            changed(NamespaceChanges.put(changed(formed(2).raiseFormats(Formats.NEWEST)), ACME));
    private final ClusterImage limited = changed(apply(bare, ALL));

    private static byte[] entry(Map<QuotaKey, OptionalLong> changes) {
        return QuotaCodec.entry(changes).setFormat(1).build().toByteArray();
    }

    private static Outcome apply(ClusterImage image, Map<QuotaKey, OptionalLong> changes) {
        return EntryDecision.decide(image, entry(changes)).outcomes().get(0);
    }

    private static Fault fault(Outcome outcome) {
        return ((Outcome.Refused) outcome).fault();
    }

    @Test
    void bytesAreThoseOfTheThirdFormat() throws IOException {
        HexFormat hex = HexFormat.of();
        MemoryRows rows = new MemoryRows();
        MetadataRows.write(rows, ClusterImage.EMPTY, limited);
        List<String> lines = new ArrayList<>();
        rows.scan(
                Family.COORDINATOR,
                new byte[] {'q'},
                new byte[] {'r'},
                (key, value) -> lines.add("row " + hex.formatHex(key) + " " + hex.formatHex(value)));
        lines.add("entry " + hex.formatHex(entry(ALL)));
        lines.add("entry " + hex.formatHex(entry(Map.of(IN, OptionalLong.empty()))));
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.write(GOLDEN, lines);
        }
        assertThat(Files.readAllLines(GOLDEN)).hasSize(6).isEqualTo(lines);
    }

    @Test
    void rowsAndTheStreamBetweenBrokersFollowEachChange() {
        Map<QuotaKey, OptionalLong> more = new HashMap<>(Map.of(IN, OptionalLong.empty(), OUT, OptionalLong.of(7)));
        IntStream.range(0, 2_500)
                .forEach(i -> more.put(QuotaEntity.ofUser("user" + i).key(QuotaKind.BYTES_IN), OptionalLong.of(5)));
        ClusterImage many = changed(apply(limited, more));
        MemoryRows rows = new MemoryRows();
        ImageParts stream = new ImageParts();
        ClusterImage before = ClusterImage.EMPTY;
        for (ClusterImage next : List.of(limited, many, changed(many.takeProducerIds(1)))) {
            MetadataRows.write(rows, before, next);
            assertThat(MetadataRows.read(rows)).isEqualTo(next);
            assertThat(ImageParts.split(next, before).stream().flatMap(part -> Stream.ofNullable(stream.add(part))))
                    .containsExactly(next);
            before = next;
        }
    }

    @Test
    void invalidChangesAreRefusedAsAWhole() {
        assertThat(apply(limited, ALL)).isInstanceOf(Outcome.Unchanged.class);
        Map.of(
                        IN,
                        0,
                        STORED,
                        -1,
                        IN.entity().key(QuotaKind.PARTITIONS),
                        5,
                        QuotaEntity.ofUser("a\nb").key(QuotaKind.BYTES_IN),
                        5)
                .forEach((key, limit) -> assertThat(
                                fault(apply(bare, Map.of(OUT, OptionalLong.of(1), key, OptionalLong.of(limit))))
                                        .code())
                        .isEqualTo(ErrorCode.INVALID_REQUEST));
        assertThat(fault(apply(changed(NamespaceChanges.remove(bare, ACME)), ALL))
                        .code())
                .isEqualTo(ErrorCode.UNKNOWN_NAMESPACE);
    }

    @Test
    void quotasAreDeletedWithTheirNamespaceOrUser() {
        ClusterImage image = changed(AccessChanges.putUser(
                limited, new User("ann", User.Method.PASSWORD, Set.of(), false, List.of()), null));
        image = changed(NamespaceChanges.remove(changed(AccessChanges.removeUser(image, "ann")), ACME));
        assertThat(image.quotas().limits()).containsOnlyKeys(PARTITIONS, OUT);
        assertThat(limited.withoutAccess().quotas().limits()).containsOnlyKeys(PARTITIONS, STORED);
    }

    @Test
    void partitionsCountFromTheirCreationUntilTheirDeletionBegins() {
        ClusterImage.NewTopic first = topic(1, "first", 3);
        ClusterImage image = changed(TopicChanges.create(limited, first));
        assertThat(TopicChanges.create(image, first)).isInstanceOf(Outcome.Unchanged.class);
        assertThat(fault(TopicChanges.create(image, topic(2, "second", 2))).detail())
                .isEqualTo(new Fault.LimitHit("partitions", 4, 5));

        image = changed(TopicChanges.ready(image, first.id()));
        assertThat(fault(TopicChanges.addPartitions(image, first.id(), 5, Map.of()))
                        .code())
                .isEqualTo(ErrorCode.QUOTA_EXCEEDED);
        image = changed(TopicChanges.addPartitions(image, first.id(), 4, Map.of()));

        image = changed(TopicChanges.delete(image, first.id()));
        image = changed(TopicChanges.create(image, topic(2, "second", 4)));
        image = changed(TopicChanges.gone(image, first.id()));
        assertThat(image.topics().partitionsOf(Namespace.DEFAULT)).isEqualTo(4);
        assertThat(image.topics().partitionsOf(ACME)).isZero();
    }
}
