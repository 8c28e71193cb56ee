package io.millrace.text;

import java.io.IOException;
import java.nio.charset.Charset;

/** Thrown if the bytes of a file are not text. The message names the file and the remedy, but quotes no content. */
public final class UndecodableTextException extends IOException {
    private static final long serialVersionUID = 1L;

    private UndecodableTextException(String name, String problem) {
        super(name + " " + problem + ". Save it as UTF-8.");
    }

    /** @param place of the invalid bytes, such as {@code line 3} */
    public static UndecodableTextException invalid(String name, Charset charset, String place) {
        return new UndecodableTextException(name, "is not valid " + charset.name() + " (" + place + ")");
    }

    public static UndecodableTextException zeroBytes(String name) {
        return new UndecodableTextException(name, "has zero bytes, as UTF-16 without a byte order mark does");
    }
}
