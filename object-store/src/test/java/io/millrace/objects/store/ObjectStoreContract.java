package io.millrace.objects.store;

import static io.millrace.objects.store.StoreAssertions.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.millrace.objects.store.ObjectStore.Entry;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What every store guarantees. */
public abstract class ObjectStoreContract {
    /** Returns the same store throughout a test, which is empty at its start. */
    protected abstract ObjectStore store();

    protected static ByteBuffer text(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8));
    }

    /** Adds an object of one byte. A store may have a faster way than a request. */
    protected void plant(String key) {
        store().put(key, text("x"));
    }

    @Test
    void readsWhatWasWritten() {
        byte[] bytes = new byte[700_001];
        new Random(1).nextBytes(bytes);
        ByteBuffer buffer = ByteBuffer.wrap(bytes).position(1).slice().position(2);
        store().put("a/one.pack", buffer);

        assertThat(buffer.position()).isEqualTo(2);
        assertThat(store().head("a/one.pack")).hasValue(699_998);
        assertThat(ByteBuffer.wrap(store().get("a/one.pack", 699_998))).isEqualTo(buffer);
        assertThat(ByteBuffer.wrap(store().get("a/one.pack", 100, 600_000)))
                .isEqualTo(ByteBuffer.wrap(bytes, 103, 600_000));
        assertThat(store().get("a/one.pack", 699_997, 1)).containsExactly(bytes[700_000]);
    }

    @Test
    void repeatsAWriteFromADirectBuffer() {
        ByteBuffer direct = ByteBuffer.allocateDirect(4).put(text("same")).flip();
        store().put("a/twice", direct);
        store().put("a/twice", direct);
        assertThat(store().page("a", "")).containsExactly(new Entry("a/twice", 4));
    }

    @Test
    void tellsAMissingObjectFromAShortOne() {
        store().put("a/short", text("12345"));

        assertThat(store().head("a/shor")).isEmpty();
        assertFails(Kind.MISSING, "a/none", () -> store().get("a/none", 10));
        assertFails(Kind.MISSING, "a/none", () -> store().get("a/none", 0, 10));
        assertFails(Kind.DAMAGED, "a/short", () -> store().get("a/short", 3, 3));
        assertFails(Kind.DAMAGED, "a/short", () -> store().get("a/short", 9, 1));
        assertFails(Kind.DAMAGED, "more than 4 bytes", () -> store().get("a/short", 4));
    }

    @Test
    void reportsAnObjectThatWasTruncatedToNothing() {
        store().put("a/empty", text(""));
        assertThat(store().head("a/empty")).hasValue(0);
        assertFails(Kind.DAMAGED, "a/empty", () -> store().get("a/empty", 0, 8));
    }

    @Test
    void deletesTwice() {
        store().put("a/gone", text("x"));
        store().delete("a/gone");
        store().delete("a/gone");
        assertThat(store().head("a/gone")).isEmpty();
        assertThat(store().page("a", "")).isEmpty();
    }

    @Test
    void listsOneFolder() {
        List.of("b/top", "a/top", "a/packs/2", "a/packs/1", "a/packs-old/3", "loose")
                .forEach(this::plant);

        assertThat(store().folders()).containsExactly("a", "b");
        assertThat(store().page("a", "")).extracting(Entry::key).containsExactly("a/top");
        assertThat(store().page("a/packs", "")).extracting(Entry::key).containsExactly("a/packs/1", "a/packs/2");
        assertThat(store().page("a/packs", "a/packs/1")).containsExactly(new Entry("a/packs/2", 1));
        assertThat(store().page("a/packs", "a/packs/0")).hasSize(2);
        assertThat(store().page("a/absent", "")).isEmpty();
    }

    @Test
    void listsSeveralPages() {
        List<String> keys = IntStream.rangeClosed(0, ObjectStore.PAGE_SIZE + 1)
                .mapToObj(i -> String.format(Locale.ROOT, "a/%05d", i))
                .toList();
        keys.forEach(this::plant);

        List<String> listed = new ArrayList<>();
        store().list("a", "").forEachRemaining(entry -> listed.add(entry.key()));
        assertThat(listed).isEqualTo(keys);
        assertThat(store().page("a", "")).hasSize(ObjectStore.PAGE_SIZE);
    }

    @Test
    void refusesInvalidKeys() {
        for (String key : List.of("", "/a", "a/", "a//b", "a/../b", ".a", "a b")) {
            assertThatIllegalArgumentException().as(key).isThrownBy(() -> store().head(key));
        }
    }

    @Test
    void hasNoWarningsByDefault() {
        assertThat(store().warnings()).isEmpty();
    }
}
