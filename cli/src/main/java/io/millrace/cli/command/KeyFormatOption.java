package io.millrace.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Converts the text of {@code --key} to the bytes that a producer has written. */
public final class KeyFormatOption {
    enum Format {
        TEXT("text"),
        HEX("an even number of hexadecimal digits"),
        BASE64("Base64"),
        INT("a 32-bit integer"),
        LONG("a 64-bit integer");

        private final String expected;

        Format(String expected) {
            this.expected = expected;
        }

        @Override
        public String toString() {
            return Words.of(this);
        }
    }

    @Option(
            names = "--key-format",
            paramLabel = "FORMAT",
            description =
                    "Format of --key: ${COMPLETION-CANDIDATES}. int and long are 4 and 8 bytes, as Kafka's serializers write them. Default: ${DEFAULT-VALUE}.")
    private Format format = Format.TEXT;

    public boolean isText() {
        return format == Format.TEXT;
    }

    /** Returns the bytes of the key, or null if there is no key. Fails with a usage error if it has another format. */
    public byte @Nullable [] bytes(@Nullable String key) {
        if (key == null && !isText()) {
            throw new CliException(ExitCode.USAGE, "--key-format requires --key");
        }
        try {
            return key == null ? null : parse(key);
        } catch (IllegalArgumentException e) {
            throw new CliException(
                    ExitCode.USAGE,
                    "--key " + key + " is not " + format.expected + ", which --key-format " + format + " requires");
        }
    }

    private byte[] parse(String key) {
        return switch (format) {
            case TEXT -> key.getBytes(UTF_8);
            case HEX -> HexFormat.of().parseHex(key.strip().replaceAll("^0[xX]|\\s", ""));
            case BASE64 -> Base64.getDecoder().decode(key.strip());
            case INT ->
                ByteBuffer.allocate(Integer.BYTES)
                        .putInt(Integer.parseInt(key.strip()))
                        .array();
            case LONG ->
                ByteBuffer.allocate(Long.BYTES)
                        .putLong(Long.parseLong(key.strip()))
                        .array();
        };
    }
}
