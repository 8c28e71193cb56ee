package io.millrace.broker.access;

import io.millrace.common.Digests;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.UUID;

/**
 * The salt of a user's password. A client that begins a SCRAM login with a name is told its salt. So the salt follows
 * from the name, also where there is no such user: it does not tell which users exist. It differs between clusters,
 * users and mechanisms. Pure.
 */
public final class PasswordSalt {
    private PasswordSalt() {}

    public static byte[] of(UUID cluster, String user, ScramVerifier.Mechanism mechanism) {
        MessageDigest digest = Digests.sha256();
        digest.update(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(cluster.getMostSignificantBits())
                .putLong(cluster.getLeastSignificantBits())
                .array());
        digest.update((mechanism.saslName() + " " + user).getBytes(StandardCharsets.UTF_8));
        return Arrays.copyOf(digest.digest(), ScramVerifier.SALT_BYTES);
    }
}
