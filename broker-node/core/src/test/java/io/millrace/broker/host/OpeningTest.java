package io.millrace.broker.host;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OpeningTest {
    @Test
    void saysHowManyShardsAreOpenAndWhatIsLeftOfTheNext() {
        Opening opening = new Opening();
        assertThat(opening.state().reasons()).containsExactly("the broker is starting");
        opening.begun(2);
        opening.left(0, 4096);
        opening.left(0, 0);
        opening.done();
        opening.left(1, 8192);
        assertThat(opening.state().shardsReady()).isEqualTo(1);
        assertThat(opening.state().shardsTotal()).isEqualTo(2);
        assertThat(opening.state().bytesLeft()).isEqualTo(8192);
        assertThat(opening.state().reasons())
                .containsExactly("1 of 2 shards are open; 8192 bytes of the log of shard/1 remain to be read");
        opening.done();
        assertThat(opening.state().bytesLeft()).isZero();
        assertThat(opening.state().reasons()).containsExactly("2 of 2 shards are open");
    }
}
