package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class ClusterInspectorTest {
    /** The survivor of a lost majority can have an empty image after a crash, although its log has all changes. */
    @Test
    void anEmptyImageIsNotTakenForANewCluster() {
        assertThat(ClusterInspector.problems(ClusterImage.EMPTY, Map.of()))
                .singleElement()
                .asString()
                .contains("waits for a majority")
                .doesNotContain("not formed");
    }
}
