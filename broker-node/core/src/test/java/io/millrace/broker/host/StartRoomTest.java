package io.millrace.broker.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class StartRoomTest {
    private final Opening progress = new Opening();
    private final List<String> reasons = new ArrayList<>();

    private void await(Long... usable) {
        Deque<Long> left = new ArrayDeque<>(List.of(usable));
        new StartRoom(
                        directory -> left.remove(),
                        duration -> reasons.addAll(progress.state().reasons()))
                .await(Path.of("data"), 2, progress);
        assertThat(left).isEmpty();
    }

    @Test
    void waitsUntilTheDiskHasRoomAndSaysSo() {
        await(0L, 4096L, StartRoom.NEEDED_BYTES);
        assertThat(reasons)
                .containsExactly(
                        "the disk is full: 0 bytes are free, but startup requires 16777216",
                        "the disk is full: 4096 bytes are free, but startup requires 16777216");
        progress.begun(1);
        assertThat(progress.state().reasons()).containsExactly("0 of 1 shards are open");
    }

    @Test
    void doesNotWaitWhereThereIsRoom() {
        await(Long.MAX_VALUE);
        assertThat(reasons).isEmpty();
    }
}
