package io.millrace.objects.s3;

import static io.millrace.objects.store.StoreAssertions.assertFails;

import io.millrace.objects.StoreSettings;
import io.millrace.objects.fixture.S3Server;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreContract;
import io.millrace.objects.store.ObjectStoreException.Kind;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the S3 store against a real server. */
@FullStage
@Timeout(300)
class S3ServerTest extends ObjectStoreContract {
    private static @Nullable S3Server server;

    private final ObjectStore store = Objects.requireNonNull(server).open(UUID.randomUUID() + "/nested");

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = S3Server.start(directory);
    }

    @AfterEach
    void closeStore() {
        store.close();
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
        }
    }

    @Override
    protected ObjectStore store() {
        return store;
    }

    private static ObjectStore open(String url, Map<String, String> keys) {
        return new StoreSettings(url, Objects.requireNonNull(server).endpoint(), "us-east-1", "keys").open(keys);
    }

    @Test
    void namesWrongCredentials() {
        try (ObjectStore wrong =
                open("s3://backups", Map.of("AWS_ACCESS_KEY_ID", "testkey", "AWS_SECRET_ACCESS_KEY", "mistyped"))) {
            assertFails(Kind.DENIED, "the credentials are wrong", () -> new Repository(wrong, "a").create("cluster"));
            assertFails(Kind.DENIED, "the credentials are wrong", () -> wrong.put("a/b", text("x")));
        }
    }

    @Test
    void doesNotCreateAMistypedBucket() {
        try (ObjectStore other = open("s3://mistyped", S3Server.KEYS)) {
            assertFails(Kind.NO_STORE, "bucket does not exist", () -> new Repository(other, "a").create("cluster"));
            assertFails(Kind.NO_STORE, "bucket does not exist", () -> other.head("a/repository.json"));
        }
    }
}
