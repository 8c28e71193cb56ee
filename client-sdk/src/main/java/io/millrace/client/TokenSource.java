package io.millrace.client;

import io.millrace.common.TextFiles;
import io.millrace.text.UndecodableTextException;
import java.io.IOException;
import java.io.UncheckedIOException;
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
                return TextFiles.read(file).trim();
            } catch (UndecodableTextException e) {
                throw new UncheckedIOException("cannot read the token: " + e.getMessage(), e);
            } catch (IOException e) {
                throw new UncheckedIOException("cannot read the token file " + file + ": " + e, e);
            }
        }
    }
}
