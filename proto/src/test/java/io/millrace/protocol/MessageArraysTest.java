package io.millrace.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MessageArraysTest {
    private static final int LARGE = 1 << 20;

    private final MessageArrays arrays = new MessageArrays();

    @Test
    void whatWasGivenBackIsUsedAgainWhereItIsLongEnough() {
        byte[] first = arrays.apply(LARGE);
        assertThat(first.length).isGreaterThanOrEqualTo(LARGE);
        arrays.giveBack(first);
        assertThat(arrays.apply(LARGE - 5000)).isSameAs(first);
        assertThat(arrays.apply(LARGE)).isNotSameAs(first);
        arrays.giveBack(first);
        assertThat(arrays.apply(first.length + 1).length).isGreaterThan(first.length);
        arrays.giveBack(first);
        arrays.clear();
        assertThat(arrays.apply(LARGE)).isNotSameAs(first);
    }

    @Test
    void arraysThatAreTooShortMakeRoom() {
        for (int i = 0; i < 100; i++) {
            arrays.giveBack(new byte[MessageArrays.SMALLEST]);
        }
        byte[] large = arrays.apply(LARGE);
        arrays.giveBack(large);
        assertThat(arrays.apply(LARGE)).isSameAs(large);
    }

    @Test
    @SuppressWarnings("ReferenceEquality") // The test counts arrays that are used again.
    void keepsNoMoreThanAPartOfTheHeap() {
        long most = Runtime.getRuntime().maxMemory() / 16;
        int length = (int) (most / 3);
        List<byte[]> given = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            given.add(new byte[length]);
        }
        given.forEach(arrays::giveBack);
        long kept = 0;
        for (int i = 0; i < 5; i++) {
            byte[] next = arrays.apply(length);
            kept += given.stream().anyMatch(each -> each == next) ? 1 : 0;
        }
        assertThat(kept).isEqualTo(3);
    }
}
