package io.millrace.storage;

import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Classifies errors of the operating system by their text. Thread safe. Java and RocksDB report the text and not the
 * error number, and the system writes the text in the language of the process. So this class provokes each error once
 * and records its text.
 */
public final class SystemMessages {
    /**
     * A device on which each write fails with "no space left". Without this device, only the English text is
     * recognized.
     */
    private static final String FULL_DEVICE = "/dev/full";

    private static final String MISSING_FILE = "/dev/no such file";

    private static final String NO_SPACE = "no space left";
    private static final String QUOTA = "quota exceeded";
    private static final String NO_FILE = "no such file";

    private static final String LOCAL_NO_SPACE = localNoSpace();
    private static final String LOCAL_NO_FILE = localNoFile();

    private SystemMessages() {}

    /** Returns whether an error says that the file system, or the quota of this user, is full. */
    public static boolean isNoSpace(@Nullable String message) {
        String text = lower(message);
        return text.contains(NO_SPACE) || text.contains(QUOTA) || text.contains(LOCAL_NO_SPACE);
    }

    /** Returns whether an error says that a file is missing. */
    public static boolean isNoFile(@Nullable String message) {
        String text = lower(message);
        return text.contains(NO_FILE) || text.contains(LOCAL_NO_FILE);
    }

    private static String localNoSpace() {
        try (FileOutputStream full = new FileOutputStream(FULL_DEVICE)) {
            full.write(0);
            return NO_SPACE;
        } catch (IOException e) {
            // If the device cannot be opened, this is another text. It begins with the name of the device, so it
            // matches no failed write.
            return e.getMessage() == null ? NO_SPACE : lower(e.getMessage());
        }
    }

    private static String localNoFile() {
        try (FileInputStream missing = new FileInputStream(MISSING_FILE)) {
            int _ = missing.read();
            return NO_FILE;
        } catch (IOException e) {
            String text = lower(e.getMessage());
            int begin = text.indexOf('(');
            return begin < 0 || !text.endsWith(")") ? NO_FILE : text.substring(begin + 1, text.length() - 1);
        }
    }

    private static String lower(@Nullable String text) {
        return String.valueOf(text).toLowerCase(Locale.ROOT);
    }
}
