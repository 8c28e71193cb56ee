package io.millrace.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class FuturesTest {

    @Test
    void unwrapsOnlyACompletionExceptionWithACause() {
        Throwable failure = new IOException(new IllegalStateException());
        Throwable bare = new CompletionException("no cause", null);

        assertThat(Futures.unwrap(new CompletionException(failure))).isSameAs(failure);
        assertThat(Futures.unwrap(failure)).isSameAs(failure);
        assertThat(Futures.unwrap(bare)).isSameAs(bare);
        assertThat(Futures.unwrapOrNull(null)).isNull();
    }
}
