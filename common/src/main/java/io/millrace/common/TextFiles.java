package io.millrace.common;

import io.millrace.text.Encoding;
import io.millrace.text.UndecodableTextException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the text files of users. Such a file is UTF-8, unless a byte order mark names another {@link Encoding}. */
public final class TextFiles {
    private TextFiles() {}

    public static String read(Path file) throws IOException {
        return decode(Files.readAllBytes(file), file.toString());
    }

    /** @param name of the file, for the message */
    public static String decode(byte[] file, String name) throws UndecodableTextException {
        Encoding encoding = Encoding.of(file, StandardCharsets.UTF_8);
        ByteBuffer bytes = ByteBuffer.wrap(file).position(encoding.markBytes());
        CharBuffer chars = CharBuffer.allocate(file.length);
        boolean isInvalid =
                encoding.charset().newDecoder().decode(bytes, chars, true).isError();
        String text = chars.flip().toString();
        // ASCII text in UTF-16 is also valid UTF-8, with a zero byte beside each character.
        if (text.indexOf(0) >= 0) {
            throw UndecodableTextException.zeroBytes(name);
        }
        if (isInvalid) {
            long line = 1 + text.chars().filter(each -> each == '\n').count();
            throw UndecodableTextException.invalid(name, encoding.charset(), "line " + line);
        }
        return text;
    }
}
