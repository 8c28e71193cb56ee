package io.millrace.objects.store;

import io.millrace.text.Quote;
import java.util.regex.Pattern;

/** The syntax of keys, which keeps every request inside its store. */
public final class Keys {
    private static final String NAME = "[A-Za-z0-9-][A-Za-z0-9.-]{0,127}";
    private static final Pattern KEY = Pattern.compile(NAME + "(/" + NAME + "){0,7}");

    private Keys() {}

    public static boolean isValid(String key) {
        return KEY.matcher(key).matches();
    }

    /** Returns the key, or throws {@link IllegalArgumentException}. */
    public static String checked(String key) {
        if (!isValid(key)) {
            throw new IllegalArgumentException(Quote.of(key) + " is not a valid object key");
        }
        return key;
    }
}
