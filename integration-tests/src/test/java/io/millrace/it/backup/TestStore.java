package io.millrace.it.backup;

import io.millrace.objects.fixture.S3Server;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.objects.store.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An empty object store for one test: a directory, or a bucket of an {@link S3Server} on loopback. */
public final class TestStore implements AutoCloseable {
    private static final String PREFIX = "cluster";

    private final Path root;
    private final @Nullable S3Server server;

    public enum Kind {
        DIRECTORY,
        S3
    }

    public TestStore(Kind kind, Path directory) throws IOException {
        root = Files.createDirectories(directory.resolve("store"));
        server = kind == Kind.S3 ? S3Server.start(root) : null;
    }

    /** Returns the store's settings and further ones. */
    public String[] settings(String... more) {
        List<String> own = server == null ? List.of("object-store.url=" + root) : server.settings(PREFIX);
        return Stream.concat(own.stream(), Stream.of(more)).toArray(String[]::new);
    }

    /** As {@link #settings}, for a broker's command line. */
    public String[] options(String... more) {
        return Stream.of(settings(more))
                .flatMap(setting -> Stream.of("--set", setting))
                .toArray(String[]::new);
    }

    /** Returns the command under which a broker process gets the keys of the test server, and no other credentials. */
    public static List<String> withKeys() {
        return Stream.concat(
                        Stream.of("env", "-u", "AWS_SESSION_TOKEN"),
                        S3Server.KEYS.entrySet().stream().map(key -> key.getKey() + "=" + key.getValue()))
                .toList();
    }

    public ObjectStore open() {
        return server == null ? new DirectoryStore(root) : server.open(PREFIX);
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
    }
}
