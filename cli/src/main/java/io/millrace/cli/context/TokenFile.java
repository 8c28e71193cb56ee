package io.millrace.cli.context;

import io.millrace.common.TextFiles;
import io.millrace.output.AtomicFile;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * {@code millrace/tokens.properties} in the user's configuration directory: the token of each login, by the brokers
 * that the login was sent to. Only the user can read the file.
 */
public record TokenFile(Path folder) {
    private static final String NAME = "tokens.properties";

    /** Returns the file that these environment variables determine; null if they name no user directory. */
    public static @Nullable TokenFile of(Map<String, String> environment) {
        ContextFile contexts = ContextFile.of(environment);
        return contexts == null ? null : new TokenFile(contexts.folder());
    }

    /** Returns the token for these brokers; null: there was no login. */
    public @Nullable String token(String bootstrap) throws IOException {
        return read().getProperty(bootstrap);
    }

    /** @param token null: removes the token of these brokers */
    public void set(String bootstrap, @Nullable String token) throws IOException {
        Properties tokens = read();
        if (token == null) {
            tokens.remove(bootstrap);
        } else {
            tokens.setProperty(bootstrap, token);
        }
        Files.createDirectories(folder);
        StringWriter text = new StringWriter();
        tokens.store(text, "Written by 'millrace login'. Each token grants the permissions of its user.");
        AtomicFile.replaceSecret(folder.resolve(NAME), text.toString());
    }

    private Properties read() throws IOException {
        Path path = folder.resolve(NAME);
        Properties tokens = new Properties();
        try (Reader reader = new StringReader(TextFiles.read(path))) {
            tokens.load(reader);
        } catch (NoSuchFileException e) {
            return tokens;
        } catch (IllegalArgumentException e) {
            throw new IOException(path + " is corrupt; delete it and log in again", e);
        }
        return tokens;
    }
}
