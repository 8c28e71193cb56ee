package io.millrace.tiered.gc;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.objects.format.Manifest;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class CollectionRulesTest {
    private static final List<ManifestId> POINTS =
            List.of(new ManifestId(3, 300, 0), new ManifestId(5, 500, 0), new ManifestId(8, 800, 0));

    @Test
    void theOldestKeptPointCoversTheStartOfTheRetention() {
        assertThat(CollectionRules.oldestKept(POINTS, 0, 299, ManifestId::timeMillis))
                .isNull();
        assertThat(CollectionRules.oldestKept(POINTS, 0, 799, ManifestId::timeMillis))
                .isEqualTo(POINTS.get(1));
        assertThat(CollectionRules.oldestKept(POINTS, 0, Long.MAX_VALUE, ManifestId::timeMillis))
                .isEqualTo(POINTS.get(2));
    }

    @Test
    void aLateManifestOrALongerRetentionNeverLowersIt() {
        assertThat(CollectionRules.oldestKept(POINTS, 5, 300, ManifestId::timeMillis))
                .isEqualTo(POINTS.get(1));
        assertThat(CollectionRules.oldestKept(POINTS, 6, 500, ManifestId::timeMillis))
                .isNull();
    }

    @Test
    void onlyObjectsBelowThePointAndAboveAllLocksAreCollected() {
        List<ObjectId> locks = List.of(new ObjectId(2, 0), new ObjectId(4, 0));

        assertThat(CollectionRules.isCollectable(new ObjectId(4, 1), 6, locks)).isFalse();
        assertThat(CollectionRules.isCollectable(new ObjectId(5, 1), 6, locks)).isTrue();
        assertThat(CollectionRules.isCollectable(new ObjectId(6, 1), 6, locks)).isFalse();
    }

    @Test
    void theIndexOfAPackDoesNotCountAsDead() {
        assertThat(CollectionRules.isSparse(32 << 20, 15 << 20, 4)).isTrue();
        assertThat(CollectionRules.isSparse(32 << 20, 16 << 20, 4)).isFalse();
        assertThat(CollectionRules.isSparse(16_000_000, 7_000_000, 100_000)).isFalse();
    }

    @Test
    void anEarlyDateDoesNotShortenTheRetention() {
        Manifest datedTooEarly = new Manifest(POINTS.get(1), 700, Map.of(), List.of(), List.of());

        assertThat(CollectionRules.mayBeOldest(datedTooEarly, 3, 699)).isFalse();
        assertThat(CollectionRules.mayBeOldest(datedTooEarly, 3, 700)).isTrue();
        assertThat(CollectionRules.mayBeOldest(datedTooEarly, 5, 699)).isTrue();
    }
}
