package io.millrace.broker.access;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** The proofs that client and server exchange in a SCRAM login, as RFC 5802 defines them. Pure. */
public final class ScramProof {
    private static final int MAX_SALT_BYTES = 256;

    private ScramProof() {}

    /**
     * Whether the proof of a client shows that it knows the password.
     *
     * @param messages the text that both sides have signed
     */
    public static boolean isRight(ScramVerifier verifier, byte[] proof, String messages) {
        byte[] key = mac(verifier.mechanism(), verifier.storedKey(), messages);
        if (proof.length != key.length) {
            return false;
        }
        for (int i = 0; i < key.length; i++) {
            key[i] ^= proof[i];
        }
        return verifier.storedKey().matches(hash(verifier.mechanism(), key));
    }

    /** Returns the server's signature, which shows to the client that the server knows the verifier. */
    public static byte[] signature(ScramVerifier verifier, String messages) {
        return mac(verifier.mechanism(), verifier.serverKey(), messages);
    }

    /**
     * Returns the verifier of a password that a client has salted.
     *
     * @param salted the result of PBKDF2
     */
    public static ScramVerifier verifier(ScramVerifier.Mechanism mechanism, byte[] salted, byte[] salt, int rounds) {
        byte[] clientKey = mac(mechanism, new Secret(salted), "Client Key");
        return new ScramVerifier(
                mechanism,
                salt,
                rounds,
                new Secret(hash(mechanism, clientKey)),
                new Secret(mac(mechanism, new Secret(salted), "Server Key")));
    }

    /** Whether these can be a salted password and its salt. */
    public static boolean isSalted(ScramVerifier.Mechanism mechanism, byte[] salted, byte[] salt) {
        return salted.length == hash(mechanism, salt).length && salt.length > 0 && salt.length <= MAX_SALT_BYTES;
    }

    private static byte[] hash(ScramVerifier.Mechanism mechanism, byte[] key) {
        try {
            return MessageDigest.getInstance(digest(mechanism)).digest(key);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("The JVM does not support " + digest(mechanism), e);
        }
    }

    private static String digest(ScramVerifier.Mechanism mechanism) {
        return switch (mechanism) {
            case SCRAM_SHA_256 -> "SHA-256";
            case SCRAM_SHA_512 -> "SHA-512";
        };
    }

    private static byte[] mac(ScramVerifier.Mechanism mechanism, Secret key, String text) {
        String name = "Hmac" + digest(mechanism).replace("-", "");
        try {
            Mac mac = Mac.getInstance(name);
            mac.init(new SecretKeySpec(key.reveal(), name));
            return mac.doFinal(text.getBytes(StandardCharsets.UTF_8));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("The JVM does not support " + name, e);
        }
    }
}
