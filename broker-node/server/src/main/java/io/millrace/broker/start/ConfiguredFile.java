package io.millrace.broker.start;

import io.millrace.broker.config.ConfigException;
import io.millrace.broker.config.Setting;
import io.millrace.common.TextFiles;
import io.millrace.error.ErrorCode;
import io.millrace.text.UndecodableTextException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** A file that a setting names. Its errors name the setting and the path. */
record ConfiguredFile(Setting<String> setting, Path path) {
    /**
     * Returns the first bytes of the file.
     *
     * @throws ConfigException if the file is unreadable
     */
    byte[] read(int maxBytes) {
        try (InputStream in = Files.newInputStream(path)) {
            return in.readNBytes(maxBytes);
        } catch (NoSuchFileException e) {
            throw refused("The file does not exist.");
        } catch (AccessDeniedException e) {
            throw refused("The broker's user has no permission to read the file.");
        } catch (IOException e) {
            throw refused("Cannot read the file: " + e.getMessage());
        }
    }

    /** @throws ConfigException if the bytes that {@link #read} has returned are not text */
    String decode(byte[] bytes) {
        try {
            return TextFiles.decode(bytes, path.toString());
        } catch (UndecodableTextException e) {
            throw new ConfigException(ErrorCode.INVALID_CONFIG, setting.key() + ": " + e.getMessage());
        }
    }

    ConfigException refused(String cause) {
        return new ConfigException(ErrorCode.INVALID_CONFIG, setting.key() + ": " + path + ": " + cause);
    }
}
