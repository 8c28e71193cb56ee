package io.millrace.schemas.format;

import com.google.common.base.Utf8;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Converts text, and throws a {@link ProblemException} where the JDK would replace a character. */
public final class StrictUtf8 {
    private StrictUtf8() {}

    public static String read(ByteBuffer in, int length) {
        if (length > SchemaLimits.MAX_DECODED_BYTES) {
            throw new ProblemException("the text exceeds " + SchemaLimits.MAX_DECODED_BYTES + " bytes");
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        String text = new String(bytes, StandardCharsets.UTF_8);
        if (text.indexOf(0xfffd) >= 0 && !Utf8.isWellFormed(bytes)) {
            throw new ProblemException("the text is not valid UTF-8");
        }
        return text;
    }

    public static byte[] bytes(String text) {
        return checked(text).getBytes(StandardCharsets.UTF_8);
    }

    public static String checked(String text) {
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw new ProblemException("the text has half of a surrogate pair");
        }
        return text;
    }
}
