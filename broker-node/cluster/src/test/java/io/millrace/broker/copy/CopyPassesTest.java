package io.millrace.broker.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.copy.CopyPasses.Next;
import io.millrace.broker.placement.LogWindow;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class CopyPassesTest {
    private final CopyPasses passes = new CopyPasses();

    @Test
    void anIdleShardIsCopiedOnce() {
        assertThat(passes.after(900, new LogWindow(900, 900))).isEqualTo(Next.INSTALL);
    }

    @Test
    void passesRepeatUntilTheCopyIsFarFromBeingPurged() {
        assertThat(passes.after(100, new LogWindow(900, 1_000))).isEqualTo(Next.REPEAT);
        assertThat(passes.after(1_000, new LogWindow(990, 1_090))).isEqualTo(Next.REPEAT);
        assertThat(passes.after(1_090, new LogWindow(1_000, 1_100))).isEqualTo(Next.INSTALL);
    }

    @Test
    void aCopyThatGetsNoCloserIsInstalledWhileTheLogContinuesIt() {
        assertThat(passes.after(100, new LogWindow(101, 200))).isEqualTo(Next.REPEAT);
        assertThat(passes.after(200, new LogWindow(201, 300))).isEqualTo(Next.INSTALL);
    }

    @Test
    void aCopyThatIsSlowerThanTheWritesFails() {
        assertThat(LongStream.of(100, 200, 400, 800)
                        .mapToObj(at -> passes.after(at, new LogWindow(2 * at - 10, 2 * at))))
                .containsExactly(Next.REPEAT, Next.REPEAT, Next.REPEAT, Next.GIVE_UP);
    }
}
