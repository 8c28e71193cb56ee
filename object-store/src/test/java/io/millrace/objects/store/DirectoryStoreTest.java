package io.millrace.objects.store;

import static io.millrace.objects.store.StoreAssertions.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.objects.store.ObjectStoreException.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest extends ObjectStoreContract {
    @TempDir
    Path root;

    @Override
    protected ObjectStore store() {
        return new DirectoryStore(root);
    }

    @Override
    protected void plant(String key) {
        try {
            Files.createDirectories(root.resolve(key).resolveSibling(""));
            Files.writeString(root.resolve(key), "x");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void neverCreatesItsRoot() {
        Path absent = root.resolve("absent");
        ObjectStore store = new DirectoryStore(absent);
        String message = absent + " of the object store does not exist";

        assertFails(Kind.NO_STORE, message, () -> store.put("loose", text("x")));
        assertFails(Kind.NO_STORE, message, () -> store.put("a/b", text("x")));
        assertFails(Kind.NO_STORE, message, () -> store.get("a/b", 0, 1));
        assertFails(Kind.NO_STORE, message, () -> store.head("a/b"));
        assertFails(Kind.NO_STORE, message, () -> store.page("a", ""));
        assertFails(Kind.NO_STORE, message, store::folders);
        assertFails(Kind.NO_STORE, message, () -> store.delete("a/b"));
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void doesNotFillAnEmptyMountPoint() {
        assertFails(Kind.NO_STORE, root.resolve("a").toString(), () -> store().put("a/packs/b", text("x")));
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void ignoresFilesOfOtherPrograms() {
        plant("a/.nfs0001");
        plant("a/notes (copy).txt");
        plant("lost+found/1");
        assertThat(store().page("a", "")).isEmpty();
        assertThat(store().folders()).containsExactly("a");
    }

    @Test
    void closesNewAndExistingRepositoriesToOthersButNotTheRoot() throws IOException {
        Files.setAttribute(root, "unix:mode", 0755);
        Files.setAttribute(Files.createDirectory(root.resolve("old")), "unix:mode", 02775);
        Files.setAttribute(Files.createDirectory(root.resolve("foreign")), "unix:mode", 0755);

        store().put("new/description", text("x"));
        assertThat(store().page("old/points", "")).isEmpty();

        assertThat(mode("new") & 07).isZero();
        assertThat(mode("old")).isEqualTo(02770);
        assertThat(mode("foreign")).isEqualTo(0755);
        assertThat(mode("")).isEqualTo(0755);
    }

    private int mode(String folder) throws IOException {
        return (int) Files.getAttribute(root.resolve(folder), "unix:mode") & 07777;
    }

    @Test
    void givesObjectsThePermissionsOfOtherNewFiles() throws IOException {
        store().put("a/object", text("x"));
        plant("a/file");
        assertThat(Files.getPosixFilePermissions(root.resolve("a/object")))
                .isEqualTo(Files.getPosixFilePermissions(root.resolve("a/file")));
    }
}
