package io.millrace.text;

import java.io.CharConversionException;
import java.nio.charset.StandardCharsets;

/** Decodes files with secrets or settings. They are UTF-8, and a byte order mark is not part of their text. */
public final class Utf8Text {
    private Utf8Text() {}

    /** @throws CharConversionException if the file has another encoding; the message contains no part of the file */
    public static String decode(byte[] file) throws CharConversionException {
        String text = new String(file, StandardCharsets.UTF_8);
        if (!isValid(text)) {
            throw new CharConversionException("The file is not UTF-8 text. Save it as UTF-8.");
        }
        return withoutByteOrderMark(text);
    }

    /** Returns false if text that was decoded as UTF-8 had another encoding, such as Latin-1 or UTF-16. */
    public static boolean isValid(String text) {
        return !text.contains("\uFFFD") && !text.contains("\0");
    }

    public static String withoutByteOrderMark(String text) {
        return text.startsWith("\uFEFF") ? text.substring(1) : text;
    }
}
