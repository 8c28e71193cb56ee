package io.millrace.client;

import io.millrace.text.Utf8Text;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;

/** Where a client reads its token. Immutable. */
sealed interface TokenSource extends Supplier<String> {
    /** A token that does not change. */
    record Fixed(String token) implements TokenSource {
        @Override
        public String get() {
            return token;
        }

        /** Omits the token. */
        @Override
        public String toString() {
            return "token";
        }
    }

    /** A file with a token that another program replaces before it expires. */
    record OfFile(Path file) implements TokenSource {
        @Override
        public String get() {
            try {
                return Utf8Text.decode(Files.readAllBytes(file)).trim();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot read the token file " + file + ": " + e, e);
            }
        }
    }
}
