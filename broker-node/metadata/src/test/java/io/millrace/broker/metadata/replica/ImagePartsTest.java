package io.millrace.broker.metadata.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.BindingEntry.Target;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.image.AccessChanges;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.ExchangeChanges;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.testing.Seeds;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What a follower puts together is what its leader has, whichever versions it was shown. */
class ImagePartsTest {
    private static @Nullable ClusterImage join(ImageParts parts, List<MetadataPart> sent) {
        ClusterImage image = null;
        for (MetadataPart part : sent) {
            assertThat(image).as("before the last part").isNull();
            image = parts.add(part);
        }
        return image;
    }

    @Seeds(30)
    void aStreamOfChangesLeadsToTheSameImages(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        ClusterImage image = ClusterImageTest.formed(3);
        ClusterImage shown = ClusterImage.EMPTY;
        ImageParts parts = new ImageParts();
        for (int step = 0; step < 200; step++) {
            int number = random.nextInt(20);
            UUID id = new UUID(2, number);
            Outcome outcome = switch (random.nextInt(5)) {
                case 0, 1 ->
                    TopicChanges.create(
                            image, ClusterImageTest.topic(number, "topic-" + number, 1 + random.nextInt(9)));
                case 2 -> TopicChanges.ready(image, id);
                case 3 ->
                    ClusterImageTest.altered(
                            image, id, Map.of("retention.millis", Integer.toString(1_000 + random.nextInt(9))));
                default -> random.nextBoolean() ? TopicChanges.delete(image, id) : TopicChanges.gone(image, id);
            };
            image = outcome instanceof Outcome.Changed changed ? changed.image() : image;
            parts.share(image); // the own replica, which may be ahead
            if (image.version() > shown.version() && random.nextInt(3) == 0) {
                assertThat(join(parts, ImageParts.split(image, shown))).isEqualTo(image);
                shown = image;
            }
        }
    }

    @Test
    void unchangedTopicsAreSharedWithTheOwnReplica() {
        ClusterImage replica = ClusterImageTest.changed(
                TopicChanges.create(ClusterImageTest.formed(1), ClusterImageTest.topic(1, "old", 1)));
        ClusterImage next = ClusterImageTest.changed(TopicChanges.create(replica, ClusterImageTest.topic(2, "new", 1)));
        ImageParts parts = new ImageParts();
        var _ = join(parts, ImageParts.split(replica, ClusterImage.EMPTY));

        parts.share(replica);

        assertThat(join(parts, ImageParts.split(next, replica)))
                .isEqualTo(next)
                .extracting(image -> image.topic(Namespace.DEFAULT.qualify("old")))
                .isSameAs(replica.topic(Namespace.DEFAULT.qualify("old")));
    }

    @Test
    void aChangeCostsTheSameWhateverElseThereIs() {
        ClusterImage before = ClusterImageTest.formed(1);
        for (int i = 0; i < 50; i++) {
            before =
                    ClusterImageTest.changed(TopicChanges.create(before, ClusterImageTest.topic(i, "topic-" + i, 100)));
        }
        ClusterImage after =
                ClusterImageTest.changed(TopicChanges.create(before, ClusterImageTest.topic(99, "one-more", 1)));
        assertThat(ImageParts.split(after, before))
                .singleElement()
                .satisfies(part -> assertThat(part.getTopicsCount()).isEqualTo(1));
        assertThat(ImageParts.split(after, ClusterImage.EMPTY).get(0).getTopicsCount())
                .isEqualTo(51);
        List<MetadataPart> changes = ImageParts.split(after, before);
        assertThatIllegalStateException()
                .as("a stream that has not brought the version before")
                .isThrownBy(() -> join(new ImageParts(), changes));
    }

    @Test
    void usersAndRulesFollowInPartsOfBoundedSize() {
        ClusterImage before =
                ClusterImageTest.changed(ClusterImageTest.formed(1).raiseFormats(Formats.NEWEST));
        List<Rule> rules = IntStream.range(0, 9_000)
                .mapToObj(number -> new Rule(
                        Rule.Effect.ALLOW,
                        "user:" + "u".repeat(100) + number,
                        Rule.ANY,
                        Resource.Kind.TOPIC,
                        "t".repeat(100),
                        true,
                        Operation.READ))
                .toList();
        ClusterImage after = ClusterImageTest.changed(AccessChanges.putRules(before, rules));
        ImageParts parts = new ImageParts();
        assertThat(join(parts, ImageParts.split(before, ClusterImage.EMPTY))).isEqualTo(before);
        List<MetadataPart> changes = ImageParts.split(after, before);
        assertThat(changes)
                .hasSizeGreaterThan(1)
                .allSatisfy(part -> assertThat(part.getSerializedSize()).isLessThan(2 << 20));
        assertThat(join(parts, changes)).isEqualTo(after);
        ClusterImage last = ClusterImageTest.changed(TopicChanges.create(after, ClusterImageTest.topic(1, "t", 1)));
        assertThat(ImageParts.split(last, after))
                .singleElement()
                .satisfies(part -> assertThat(part.hasAccess()).isFalse());
        assertThat(join(parts, ImageParts.split(last, after))).isEqualTo(last);
        ClusterImage none = ClusterImageTest.changed(AccessChanges.removeRules(last, rules));
        assertThat(join(parts, ImageParts.split(none, last))).isEqualTo(none);
    }

    @Test
    void onlyChangedExchangesFollow() {
        ClusterImage before =
                ClusterImageTest.changed(ClusterImageTest.formed(1).raiseFormats(Formats.NEWEST));
        ImageParts parts = new ImageParts();
        assertThat(join(parts, ImageParts.split(before, ClusterImage.EMPTY))).isEqualTo(before);
        ClusterImage image = before;
        for (int i = 0; i < 300; i++) {
            ExchangeEntry one =
                    new ExchangeEntry("x" + i, "topic", true, false, false, ByteString.copyFrom(new byte[10_000]));
            image = ClusterImageTest.changed(ExchangeChanges.put(image, Namespace.DEFAULT, one));
            BindingEntry binding = new BindingEntry(Target.exchange("x" + i), "k", ByteString.EMPTY);
            image = ClusterImageTest.changed(ExchangeChanges.bind(image, Namespace.DEFAULT, "x0", binding));
        }
        List<MetadataPart> all = ImageParts.split(image, before);
        assertThat(all)
                .hasSizeGreaterThan(2)
                .allSatisfy(part -> assertThat(part.getSerializedSize()).isLessThan(2 << 20));
        assertThat(join(parts, all)).isEqualTo(image);

        ClusterImage less = ClusterImageTest.changed(ExchangeChanges.remove(image, Namespace.DEFAULT, "x7", false));
        List<MetadataPart> change = ImageParts.split(less, image);
        assertThat(change)
                .allSatisfy(part -> assertThat(part.getSerializedSize()).isLessThan(20_000));
        assertThat(join(parts, change)).isEqualTo(less);
        ClusterImage none = ClusterImageTest.changed(ExchangeChanges.remove(less, Namespace.DEFAULT, "x0", false));
        assertThat(join(parts, ImageParts.split(none, less))).isEqualTo(none);
    }
}
