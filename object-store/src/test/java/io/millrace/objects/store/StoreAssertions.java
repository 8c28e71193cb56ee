package io.millrace.objects.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.millrace.objects.store.ObjectStoreException.Kind;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

public final class StoreAssertions {
    private StoreAssertions() {}

    public static void assertFails(Kind kind, String messagePart, ThrowingCallable call) {
        assertThatExceptionOfType(ObjectStoreException.class)
                .isThrownBy(call)
                .satisfies(e -> assertThat(e.kind()).as(e.getMessage()).isEqualTo(kind))
                .withMessageContaining(messagePart);
    }
}
