package io.millrace.kafka.security;

import io.millrace.broker.access.ScramProof;
import io.millrace.broker.access.ScramVerifier;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * The server's side of a SCRAM login, as RFC 5802 defines it, without channel binding. Its methods are called in the
 * order {@link #begin}, {@link #challenge}, {@link #proof}, {@link #end}, and throw IllegalArgumentException if a
 * message is not valid. Pure.
 */
final class ScramExchange {
    private final String header;
    private final String bare;
    private final String user;
    private final String clientNonce;

    private @Nullable ScramVerifier verifier;
    private String nonce = "";
    private String challenge = "";

    /** What the client sends as evidence that it knows the password, and the text that it has signed. */
    record Proof(byte[] value, String messages) {}

    private ScramExchange(String header, String bare, String user, String clientNonce) {
        this.header = header;
        this.bare = bare;
        this.user = user;
        this.clientNonce = clientNonce;
    }

    /** Reads the client's first message. */
    static ScramExchange begin(byte[] message) {
        String text = new String(message, StandardCharsets.UTF_8);
        int binding = text.indexOf(',');
        int identity = text.indexOf(',', binding + 1);
        if (binding < 0 || identity < 0) {
            throw new IllegalArgumentException("the first SCRAM message has no header");
        }
        // 'y' means that the client could bind the login to TLS, and saw no such mechanism: there is none. 'p' demands
        // it.
        String flag = text.substring(0, binding);
        if (!flag.equals("n") && !flag.equals("y")) {
            throw new IllegalArgumentException("the client requires channel binding, which is not supported");
        }
        String bare = text.substring(identity + 1);
        String[] parts = bare.split(",", -1);
        if (parts.length < 2) {
            throw new IllegalArgumentException("the first SCRAM message has no user name or no nonce");
        }
        String user = name(value('n', parts[0]));
        String other = text.substring(binding + 1, identity);
        if (!other.isEmpty() && !name(value('a', other)).equals(user)) {
            throw new IllegalArgumentException("the authorization ID differs from the user name");
        }
        String nonce = value('r', parts[1]);
        if (user.isEmpty() || nonce.isEmpty()) {
            throw new IllegalArgumentException("the SCRAM user name or nonce is empty");
        }
        return new ScramExchange(text.substring(0, identity + 1), bare, user, nonce);
    }

    /** Returns the value of an attribute such as {@code n=ann}. */
    private static String value(char attribute, String part) {
        if (part.length() < 2 || part.charAt(0) != attribute || part.charAt(1) != '=') {
            throw new IllegalArgumentException("the SCRAM attribute " + attribute + " is missing");
        }
        return part.substring(2);
    }

    /** Decodes a name, in which a comma is {@code =2C} and an equals sign {@code =3D}. */
    private static String name(String encoded) {
        String name = encoded.replace("=2C", ",").replace("=3D", "=");
        if (!name.replace("=", "=3D").replace(",", "=2C").equals(encoded)) {
            throw new IllegalArgumentException("the SCRAM user name is not encoded correctly");
        }
        return name;
    }

    String user() {
        return user;
    }

    /**
     * Returns the server's first message.
     *
     * @param serverNonce random printable characters without a comma
     */
    byte[] challenge(ScramVerifier known, String serverNonce) {
        verifier = known;
        nonce = clientNonce + serverNonce;
        challenge = "r=" + nonce + ",s=" + Base64.getEncoder().encodeToString(known.salt()) + ",i=" + known.rounds();
        return challenge.getBytes(StandardCharsets.UTF_8);
    }

    /** Reads the client's last message. */
    Proof proof(byte[] message) {
        String text = new String(message, StandardCharsets.UTF_8);
        int end = text.lastIndexOf(",p=");
        String[] parts = text.split(",", -1);
        if (end < 0 || parts.length < 3) {
            throw new IllegalArgumentException("the final SCRAM message has no proof");
        }
        // The client repeats its header. If another one had been received, the login would have been tampered with.
        String repeated = new String(Base64.getDecoder().decode(value('c', parts[0])), StandardCharsets.UTF_8);
        // Older versions of librdkafka put their own nonce in front of the complete one, which Kafka accepts.
        if (!repeated.equals(header) || !value('r', parts[1]).endsWith(nonce)) {
            throw new IllegalArgumentException("the final SCRAM message does not match the first message");
        }
        return new Proof(
                Base64.getDecoder().decode(text.substring(end + 3)),
                bare + "," + challenge + "," + text.substring(0, end));
    }

    /** Returns the server's last message, to be sent if the client's proof is right. */
    byte[] end(Proof proof) {
        byte[] signature = ScramProof.signature(verifier(), proof.messages());
        return ("v=" + Base64.getEncoder().encodeToString(signature)).getBytes(StandardCharsets.UTF_8);
    }

    ScramVerifier verifier() {
        if (verifier == null) {
            throw new IllegalStateException("the server has not sent a SCRAM challenge yet");
        }
        return verifier;
    }
}
