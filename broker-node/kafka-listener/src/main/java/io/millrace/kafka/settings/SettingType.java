package io.millrace.kafka.settings;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The type of a setting's value, with its number in Kafka's protocol. */
public enum SettingType {
    BOOLEAN(1),
    STRING(2),
    INT(3),
    LONG(5),
    DOUBLE(6),
    LIST(7);

    private final int code;

    SettingType(int code) {
        this.code = code;
    }

    public byte code() {
        return (byte) code;
    }

    /**
     * Returns a value in the form in which Kafka shows it: {@code True} becomes {@code true}.
     *
     * @throws IllegalArgumentException with Kafka's text, if the value is not of this type
     */
    String normalize(String text) {
        String value = text.strip();
        try {
            return switch (this) {
                case STRING -> value;
                case INT -> Integer.toString(Integer.parseInt(value));
                case LONG -> Long.toString(Long.parseLong(value));
                case DOUBLE -> Double.toString(Double.parseDouble(value));
                case LIST -> String.join(",", elements(value));
                case BOOLEAN -> truth(value.toLowerCase(Locale.ROOT));
            };
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("Not a number of type " + this, e);
        }
    }

    private static String truth(String value) {
        if (!value.equals("true") && !value.equals("false")) {
            throw new IllegalArgumentException("Expected value to be either true or false");
        }
        return value;
    }

    /** Returns the different elements of a list, in their order. */
    public static List<String> elements(String list) {
        return list.isBlank()
                ? List.of()
                : Arrays.stream(list.split(",", -1))
                        .map(String::strip)
                        .distinct()
                        .toList();
    }
}
