package io.millrace.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.millrace.it.cluster.SmallDisk;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.objects.store.ObjectStoreException.Kind;
import io.millrace.testing.FullStage;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a directory store on a file system of its own. */
@FullStage
class MountedStoreTest {
    @Test
    void staysReadableWhenItIsFullAndReadOnly(@TempDir Path directory) {
        Path root = directory.resolve("store");
        try (SmallDisk disk = SmallDisk.on(root, 16 << 20);
                ObjectStore store = new DirectoryStore(root)) {
            store.put("a/kept", ByteBuffer.wrap(new byte[] {1, 2}));

            ByteBuffer tooLarge = ByteBuffer.allocate(2 * (int) disk.usableBytes());
            assertFails(Kind.FULL, "the object store is full", () -> store.put("a/large", tooLarge));
            disk.makeReadOnly();
            assertFails(Kind.DENIED, "is read-only", () -> store.put("a/new", ByteBuffer.allocate(1)));
            assertFails(Kind.DENIED, "is read-only", () -> store.delete("a/kept"));

            assertThat(store.folders()).containsExactly("a");
            assertThat(store.page("a", "")).containsExactly(new ObjectStore.Entry("a/kept", 2));
            assertThat(store.get("a/kept", 2)).containsExactly(1, 2);
        }
    }

    private static void assertFails(Kind kind, String message, Runnable request) {
        assertThatExceptionOfType(ObjectStoreException.class)
                .isThrownBy(request::run)
                .withMessageContaining(message)
                .returns(kind, ObjectStoreException::kind);
    }
}
