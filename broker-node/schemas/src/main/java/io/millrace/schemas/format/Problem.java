package io.millrace.schemas.format;

import com.google.common.base.Ascii;

/** A reason and the path of its field, such as {@code items[2].price}. The path of the whole value is empty. */
public record Problem(String path, String reason) {
    public Problem(String reason) {
        this("", Ascii.truncate(reason, 400, "..."));
    }

    /** Prepends a field name, or an index in brackets. A long path keeps only its end. */
    public Problem within(String parent) {
        if (path.length() > 200) {
            return path.startsWith("...") ? this : new Problem("..." + path, reason);
        }
        String separator = path.isEmpty() || path.startsWith("[") ? "" : ".";
        return new Problem(Ascii.truncate(parent, 100, "...") + separator + path, reason);
    }

    public String message() {
        return (path.isEmpty() ? "At the top level: " : "Field '" + path + "': ") + reason + ".";
    }
}
