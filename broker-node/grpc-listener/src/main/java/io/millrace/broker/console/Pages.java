package io.millrace.broker.console;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Loads the console's files from the class path. Thread safe. */
final class Pages {
    /** Valid paths. They cannot refer to a parent directory. */
    private static final Pattern NAME = Pattern.compile("/((?:[a-z-]+/){0,2}[a-z-]+\\.(html|js|css|svg))");

    private static final String LIBRARY = "lit-html/";
    private static final String LIBRARY_RESOURCES = "/META-INF/resources/webjars/lit-html/3.3.2/";

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "svg", "image/svg+xml");

    private Pages() {}

    record Page(String type, ByteString content) {}

    /** Returns the file for a path; null: there is none. */
    static @Nullable Page at(String path) {
        Matcher name = NAME.matcher(path.equals("/") ? "/index.html" : path);
        if (!name.matches()) {
            return null;
        }
        try (InputStream file = Pages.class.getResourceAsStream(resource(name.group(1)))) {
            return file == null ? null : new Page(TYPES.getOrDefault(name.group(2), ""), ByteString.readFrom(file));
        } catch (IOException e) {
            throw new IllegalStateException("Failed to read a console resource", e);
        }
    }

    private static String resource(String file) {
        return file.startsWith(LIBRARY) ? LIBRARY_RESOURCES + file.substring(LIBRARY.length()) : "web/" + file;
    }
}
