package io.millrace.broker.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** The small files of a data directory, as version 1 wrote them and every later one reads them. */
class DirectoryFormatsTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final Identity IDENTITY = new Identity(CLUSTER, 3, 77, 2);
    private static final Formation FORMATION = new Formation(
            CLUSTER,
            2,
            List.of(new Peer(1, 77, "one.example", 7072, 7073, 7074), new Peer(2, 78, "two.example", 7075, 7076, 7077)),
            1,
            SecurityLevel.OPEN);

    private static String golden(String name) throws IOException {
        try (InputStream in = DirectoryFormatsTest.class.getResourceAsStream("/golden/v1/" + name)) {
            return new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void theIdentityOfABroker() throws IOException {
        assertThat(IDENTITY.text()).isEqualTo(golden("identity"));
        assertThat(Identity.parse(golden("identity"), "identity")).isEqualTo(IDENTITY);
    }

    @Test
    void howTheClusterBegan() throws IOException {
        assertThat(FormationText.of(FORMATION)).isEqualTo(golden("cluster"));
        assertThat(FormationText.parse(golden("cluster"), "cluster")).isEqualTo(FORMATION);
    }

    /** Version 1 passes over the line with the formats. The metadata refuses that release later. */
    @Test
    void theFormatsAndTheSecurityThatTheClusterBeganWith() {
        Formation newer = new Formation(CLUSTER, 2, FORMATION.voters(), 2, SecurityLevel.ALL);
        assertThat(FormationText.of(newer)).startsWith("format=1\n").contains("\nformats=2\nsecurity=ALL\n");
        assertThat(FormationText.parse(FormationText.of(newer), "cluster")).isEqualTo(newer);
    }

    @Test
    void aNewerVersionIsRefusedByName() throws IOException {
        String identity = golden("identity").replace("format=1", "format=2");
        assertNewer("identity", () -> Identity.parse(identity, "identity"));
        String cluster = golden("cluster").replace("format=1", "format=2");
        assertNewer("cluster", () -> FormationText.parse(cluster, "cluster"));
    }

    private static void assertNewer(String file, ThrowingCallable read) {
        assertThatThrownBy(read).isInstanceOfSatisfying(FaultException.class, refused -> {
            assertThat(refused.fault().code()).isEqualTo(ErrorCode.NEWER_FORMAT);
            assertThat(refused.fault().resource()).isEqualTo(file);
            assertThat(refused.fault().message()).contains("format 2", "supports formats up to 1");
        });
    }
}
