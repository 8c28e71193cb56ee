package io.millrace.broker.access;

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
        byte[] key = verifier.mechanism().hmac(verifier.storedKey().reveal(), messages);
        if (proof.length != key.length) {
            return false;
        }
        for (int i = 0; i < key.length; i++) {
            key[i] ^= proof[i];
        }
        return verifier.storedKey().matches(verifier.mechanism().hash(key));
    }

    /** Returns the server's signature, which shows to the client that the server knows the verifier. */
    public static byte[] signature(ScramVerifier verifier, String messages) {
        return verifier.mechanism().hmac(verifier.serverKey().reveal(), messages);
    }

    /**
     * Returns the verifier of a password that a client has salted.
     *
     * @param salted the result of PBKDF2
     */
    public static ScramVerifier verifier(ScramVerifier.Mechanism mechanism, byte[] salted, byte[] salt, int rounds) {
        byte[] clientKey = mechanism.hmac(salted, "Client Key");
        return new ScramVerifier(
                mechanism,
                salt,
                rounds,
                new Secret(mechanism.hash(clientKey)),
                new Secret(mechanism.hmac(salted, "Server Key")));
    }

    /** Whether these can be a salted password and its salt. */
    public static boolean isSalted(ScramVerifier.Mechanism mechanism, byte[] salted, byte[] salt) {
        return salted.length == mechanism.hash(salt).length && salt.length > 0 && salt.length <= MAX_SALT_BYTES;
    }
}
