package io.millrace.tiered.restore;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.error.FaultException;
import org.junit.jupiter.api.Test;

class RestoresTest {
    private static ClusterImage at(int formats) {
        return ((ClusterImage.Outcome.Changed) ClusterImage.EMPTY.raiseFormats(formats)).image();
    }

    @Test
    void acceptsEveryRestorePointUpToTheFormatsOfTheCluster() {
        for (int formats = ClusterImage.EMPTY.formats() + 1; formats <= Formats.OLDEST; formats++) {
            ClusterImage point = at(formats);
            assertThatCode(() -> Restores.checkFormats(point, at(Formats.OLDEST)))
                    .doesNotThrowAnyException();
        }
    }

    @Test
    void refusesARestorePointWithLaterFormats() {
        assertThatThrownBy(() -> Restores.checkFormats(at(Formats.OLDEST), at(Formats.OLDEST - 1)))
                .isInstanceOf(FaultException.class)
                .hasMessageContainingAll("needs formats " + Formats.OLDEST, "cluster finalize");
    }
}
