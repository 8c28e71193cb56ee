package io.millrace.broker.config;

import io.millrace.error.ErrorCode;
import io.millrace.management.BrokerDetails;
import io.millrace.text.Addresses;
import io.millrace.text.Durations;
import io.millrace.text.Sizes;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One setting: its key, form, allowed range, default and meaning. Only this class defines them; the loader, the checks
 * of the records and the reference page use it. Immutable.
 *
 * @param <T> the value's type
 */
public final class Setting<T extends Comparable<? super T>> {
    private static final Pattern SECRET = Pattern.compile("(?<=://)[^?]*(?=@)|(?<=\\?).+|-----BEGIN.*", Pattern.DOTALL);

    private final String key;
    private final String form;
    private final Function<String, T> parser;
    private final Function<T, String> printer;
    private final @Nullable T min;
    private final @Nullable T max;
    private final List<T> choices;
    private final @Nullable String defaultText;
    private final String meaning;
    private final boolean isClusterWide;

    private Setting(
            String key,
            String form,
            Function<String, T> parser,
            Function<T, String> printer,
            @Nullable T min,
            @Nullable T max,
            List<T> choices,
            @Nullable String defaultText,
            String meaning) {
        this.isClusterWide = false;
        this.key = key;
        this.form = form;
        this.parser = parser;
        this.printer = printer;
        this.min = min;
        this.max = max;
        this.choices = choices;
        this.defaultText = defaultText;
        this.meaning = meaning;
    }

    private Setting(Setting<T> local) {
        this.isClusterWide = true;
        this.key = local.key;
        this.form = local.form;
        this.parser = local.parser;
        this.printer = local.printer;
        this.min = local.min;
        this.max = local.max;
        this.choices = local.choices;
        this.defaultText = local.defaultText;
        this.meaning = local.meaning + " Use the same value on all brokers.";
    }

    /** Returns a setting whose values the brokers of a cluster compare. */
    static <T extends Comparable<? super T>> Setting<T> clusterWide(Setting<T> local) {
        return new Setting<>(local);
    }

    static Setting<Integer> number(String key, int min, int max, String defaultText, String meaning) {
        return new Setting<>(
                key, "number", Setting::parseNumber, String::valueOf, min, max, List.of(), defaultText, meaning);
    }

    static Setting<Long> bytes(String key, long min, long max, String defaultText, String meaning) {
        return new Setting<>(key, "size", Sizes::parse, Sizes::format, min, max, List.of(), defaultText, meaning);
    }

    static Setting<Duration> duration(String key, Duration min, Duration max, String defaultText, String meaning) {
        return new Setting<>(
                key, "duration", Durations::parse, Durations::format, min, max, List.of(), defaultText, meaning);
    }

    /** @param defaultText null: the setting is required */
    static Setting<String> text(String key, @Nullable String defaultText, String meaning) {
        return new Setting<>(key, "text", String::strip, value -> value, null, null, List.of(), defaultText, meaning);
    }

    /** A host name or address. An IPv6 address may be written in brackets, which are not part of the value. */
    static Setting<String> host(String key, String defaultText, String meaning) {
        return new Setting<String>(
                key,
                "text",
                text -> Addresses.withoutBrackets(text.strip()),
                value -> value,
                null,
                null,
                List.of(),
                defaultText,
                meaning);
    }

    static Setting<Boolean> bool(String key, String defaultText, String meaning) {
        return oneOf(key, "boolean", List.of(true, false), defaultText, meaning);
    }

    static <E extends Enum<E>> Setting<E> choice(String key, Class<E> type, String defaultText, String meaning) {
        return oneOf(key, "enum", List.of(type.getEnumConstants()), defaultText, meaning);
    }

    /** The choices are printed in lower case with hyphens, and parsed in any case. */
    private static <T extends Comparable<? super T>> Setting<T> oneOf(
            String key, String form, List<T> choices, String defaultText, String meaning) {
        Function<T, String> printer =
                value -> value.toString().toLowerCase(Locale.ROOT).replace('_', '-');
        Function<String, T> parser = text -> choices.stream()
                .filter(choice -> printer.apply(choice).equals(text.strip().toLowerCase(Locale.ROOT)))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("'" + text + "' is not a valid value"));
        return new Setting<>(key, form, parser, printer, null, null, choices, defaultText, meaning);
    }

    private static Integer parseNumber(String text) {
        try {
            return Integer.valueOf(text.strip());
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + text + "' is not a whole number", e);
        }
    }

    /** Returns the path in the YAML file: {@code listen.port}. */
    public String key() {
        return key;
    }

    /** Returns the environment variable: {@code MILLRACE_LISTEN_PORT}. */
    public String environmentVariable() {
        return "MILLRACE_" + key.toUpperCase(Locale.ROOT).replace('.', '_').replace('-', '_');
    }

    public String form() {
        return form;
    }

    public @Nullable String defaultText() {
        return defaultText;
    }

    public String meaning() {
        return meaning;
    }

    /** Returns the allowed range or choices as text; empty where any value of the form is allowed. */
    public String range() {
        return min == null || max == null
                ? choices.stream().map(printer).collect(Collectors.joining(", "))
                : printer.apply(min) + " to " + printer.apply(max);
    }

    boolean isClusterWide() {
        return isClusterWide;
    }

    /** Returns the value among the settings of a broker, unless its release has no such setting or another syntax. */
    public Optional<T> in(Map<String, String> texts) {
        try {
            return Optional.ofNullable(texts.get(key)).map(parser);
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    public String print(T value) {
        return printer.apply(value);
    }

    /** Describes a value for operators. No setting is a secret, but a URL may contain one, and a key may be pasted in place of its path. */
    BrokerDetails.SettingValue shown(String text, String origin) {
        return new BrokerDetails.SettingValue(
                key,
                SECRET.matcher(text).replaceAll("[hidden]"),
                origin,
                Objects.requireNonNullElse(defaultText, ""),
                meaning);
    }

    T parse(String text, String origin) {
        T value;
        try {
            value = parser.apply(text);
        } catch (IllegalArgumentException e) {
            throw refused(e.getMessage() + " (" + origin + ")");
        }
        return check(value, origin);
    }

    /** Returns the value if it is in range. */
    T check(T value) {
        return check(value, "set programmatically");
    }

    private T check(T value, String origin) {
        if (min != null && max != null && (value.compareTo(min) < 0 || value.compareTo(max) > 0)) {
            throw refused("'" + printer.apply(value) + "' (" + origin + ") is out of range");
        }
        return value;
    }

    ConfigException refused(String why) {
        String allowed = range().isEmpty() ? "" : "; allowed: " + range();
        String standard = defaultText == null || defaultText.isEmpty() ? "" : "; default: " + defaultText;
        return new ConfigException(ErrorCode.INVALID_CONFIG, key + ": " + why + allowed + standard + ". " + meaning);
    }
}
