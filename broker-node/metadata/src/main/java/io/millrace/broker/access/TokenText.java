package io.millrace.broker.access;

import io.millrace.common.Digests;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The text with which a client proves its user: {@code mlr_}, the id, and a secret of 256 random bits, all in hex
 * digits. It is shown once, and stored nowhere.
 */
public final class TokenText {
    public static final String START = "mlr_";

    private static final int ID_BYTES = 8;
    private static final int SECRET_BYTES = 32;

    private final byte[] bytes;

    private TokenText(byte[] bytes) {
        this.bytes = bytes;
    }

    public static TokenText create(SecureRandom random) {
        byte[] bytes = new byte[ID_BYTES + SECRET_BYTES];
        random.nextBytes(bytes);
        return new TokenText(bytes);
    }

    /** Returns the token with this text; null: no token has such a text. */
    public static @Nullable TokenText parse(String text) {
        String digits = text.startsWith(START) ? text.substring(START.length()) : "";
        if (digits.length() != 2 * (ID_BYTES + SECRET_BYTES) || !digits.chars().allMatch(HexFormat::isHexDigit)) {
            return null;
        }
        return new TokenText(HexFormat.of().parseHex(digits));
    }

    public String id() {
        return HexFormat.of().formatHex(bytes, 0, ID_BYTES);
    }

    /** Returns what brokers store of the secret. */
    public Secret hash() {
        return new Secret(Digests.sha256().digest(Arrays.copyOfRange(bytes, ID_BYTES, ID_BYTES + SECRET_BYTES)));
    }

    /** Returns the text for the client. */
    public String reveal() {
        return START + HexFormat.of().formatHex(bytes);
    }

    @Override
    public String toString() {
        return START + id() + "***";
    }
}
