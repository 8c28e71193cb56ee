package io.millrace.broker.access;

import io.millrace.common.Digests;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/** The data with which a broker checks a password without knowing it, as RFC 5802 defines them. Immutable. */
public record ScramVerifier(Mechanism mechanism, byte[] salt, int rounds, Secret storedKey, Secret serverKey) {
    /** Clients refuse fewer rounds. */
    public static final int MIN_ROUNDS = 4_096;

    public static final int MAX_ROUNDS = 1_000_000;

    public static final int SALT_BYTES = 16;

    /** The names are part of the storage format. */
    public enum Mechanism {
        SCRAM_SHA_256("SHA-256", "HmacSHA256", 256),
        SCRAM_SHA_512("SHA-512", "HmacSHA512", 512);

        private final String digest;
        private final String mac;
        private final int bits;

        Mechanism(String digest, String mac, int bits) {
            this.digest = digest;
            this.mac = mac;
            this.bits = bits;
        }

        /** Returns the length of its keys. */
        public int keyBytes() {
            return bits / Byte.SIZE;
        }

        /** Returns the name in SASL. */
        public String saslName() {
            return "SCRAM-" + digest;
        }

        byte[] hash(byte[] bytes) {
            return Digests.of(digest).digest(bytes);
        }

        byte[] hmac(byte[] key, String text) {
            return Digests.hmac(mac, key, text);
        }
    }

    public ScramVerifier {
        salt = salt.clone();
    }

    @Override
    public byte[] salt() {
        return salt.clone();
    }

    /** Returns the verifier of a password. */
    public static ScramVerifier of(Mechanism mechanism, String password, byte[] salt, int rounds) {
        try {
            PBEKeySpec spec = new PBEKeySpec(password.toCharArray(), salt, rounds, mechanism.bits);
            byte[] salted = SecretKeyFactory.getInstance("PBKDF2With" + mechanism.mac)
                    .generateSecret(spec)
                    .getEncoded();
            spec.clearPassword();
            return ScramProof.verifier(mechanism, salted, salt, rounds);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("The JVM does not support " + mechanism.mac, e);
        }
    }

    /** Whether this is the password. Takes tens of milliseconds of processor time. */
    public boolean accepts(String password) {
        return of(mechanism, password, salt, rounds).storedKey().equals(storedKey);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ScramVerifier that
                && mechanism == that.mechanism
                && rounds == that.rounds
                && MessageDigest.isEqual(salt, that.salt)
                && storedKey.equals(that.storedKey)
                && serverKey.equals(that.serverKey);
    }

    @Override
    public int hashCode() {
        return storedKey.hashCode();
    }

    @Override
    public String toString() {
        return mechanism.saslName();
    }
}
