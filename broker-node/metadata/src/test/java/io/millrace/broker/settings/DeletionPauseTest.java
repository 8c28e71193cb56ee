package io.millrace.broker.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.RecoveryChanges;
import io.millrace.broker.metadata.replica.ImageParts;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class DeletionPauseTest {
    private static final Instant RECOVERED = Instant.parse("2026-01-31T08:00:00Z");
    private static final ClusterImage IMAGE = RecoveryChanges.recoveredAt(ClusterImage.EMPTY, RECOVERED.toEpochMilli());

    private static DeletionPause after(Duration time, ClusterSettings settings) {
        return new DeletionPause(settings, InstantSource.fixed(RECOVERED.plus(time)));
    }

    @Test
    void lastsForTheLongestTimeOfAllBrokers() {
        ClusterSettings settings = new ClusterSettings(SettingsSurveyTest.config("storage.recovery-pause=1h"));
        settings.update(Map.of(2, Map.of("storage.recovery-pause", "2h")), true);

        assertThat(after(Duration.ofMinutes(119), settings).appliesTo(IMAGE)).isTrue();
        assertThat(after(Duration.ofMinutes(119), settings).end(IMAGE)).contains(RECOVERED.plus(Duration.ofHours(2)));
        assertThat(after(Duration.ofHours(2), settings).appliesTo(IMAGE)).isFalse();
        assertThat(after(Duration.ZERO, settings).appliesTo(ClusterImage.EMPTY)).isFalse();
    }

    @Test
    void zeroEndsItEvenIfTheClockIsBehind() {
        ClusterSettings settings = new ClusterSettings(SettingsSurveyTest.config("storage.recovery-pause=0s"));
        settings.update(Map.of(), true);

        assertThat(after(Duration.ofHours(-1), settings).appliesTo(IMAGE)).isFalse();
    }

    @Test
    void reachesBrokersWithoutAReplicaOfTheMetadataButNoBackup() {
        ClusterImage changed = IMAGE.next().build();
        ClusterImage received = Objects.requireNonNull(new ImageParts()
                .add(ImageParts.split(changed, ClusterImage.EMPTY).get(0)));

        assertThat(received.recoveredMillis()).isEqualTo(RECOVERED.toEpochMilli());
        assertThat(received.restorable().recoveredMillis()).isZero();
    }
}
