package io.millrace.schemas.protobuf;

import static com.google.common.base.Preconditions.checkArgument;
import static io.millrace.schemas.format.SchemaLimits.MAX_DEPTH;
import static io.millrace.schemas.format.SchemaLimits.MAX_SCHEMA_BYTES;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Prepares a text for Wire's parser, which has no limits and misreads some literals. Line numbers are preserved. In the
 * strings that Wire then returns, each character represents one byte.
 */
final class ProtoText {
    /** Wire compares each top-level declaration with all earlier ones. */
    private static final int MAX_DECLARATIONS = 2_000;

    /** Each dot in the name of an option nests its value. */
    private static final int MAX_DOTS = 500;

    /** Parsing an integer takes quadratic time. */
    static final int MAX_DIGITS = 1_000;

    private static final Pattern TOKEN = Pattern.compile("(?s)//[^\n]*+|/\\*.*?\\*/"
            + "|\"(?:[^\"\\\\\n]++|\\\\.)*+\"|'(?:[^'\\\\\n]++|\\\\.)*+'|\\d[\\w.+-]*+|\\w++|\\S");
    private static final Pattern HEX_OR_OCTAL = Pattern.compile("0[xX]\\p{XDigit}{1,15}|0[0-7]{1,20}");
    private static final Pattern ESCAPES = Pattern.compile("\\\\\\\\|((?:\\\\[23][0-7][0-7])++)");

    private int depth;
    private int openLists;
    private int dots;
    private int declarations;

    private ProtoText() {}

    static String prepare(String text) {
        ProtoText state = new ProtoText();
        String prepared = TOKEN.matcher(text).replaceAll(token -> {
            try {
                state.count(token.group());
                return Matcher.quoteReplacement(rewrite(token.group()));
            } catch (IOException | IllegalArgumentException e) {
                long line = text.substring(0, token.start() + 1).lines().count();
                throw new IllegalArgumentException("line " + line + ": " + e.getMessage(), e);
            }
        });
        checkArgument(prepared.length() <= MAX_SCHEMA_BYTES, "it exceeds %s bytes with escapes", MAX_SCHEMA_BYTES);
        return prepared;
    }

    private void count(String token) {
        switch (token) {
            case "{", "<" -> declarations += depth++ == 0 ? 1 : 0;
            case "}", ">" -> depth--;
            case "[" -> openLists++;
            case "]" -> openLists--;
            case "." -> dots++;
            case ";" -> dots = openLists == 0 ? 0 : dots;
            case "/", "\"", "'" -> throw new IllegalArgumentException("unexpected or unclosed " + token);
            default -> {}
        }
        checkArgument(depth + openLists <= MAX_DEPTH && dots <= MAX_DOTS, "more than %s levels of nesting", MAX_DEPTH);
        checkArgument(token.length() <= MAX_DIGITS || !Character.isDigit(token.charAt(0)), "a number is too long");
        checkArgument(declarations <= MAX_DECLARATIONS, "more than %s top-level declarations", MAX_DECLARATIONS);
    }

    private static String rewrite(String token) throws IOException {
        return switch (token.charAt(0)) {
            case '/' -> token.replaceAll("[^\n]+", " ");
            case '"', '\'' -> quote(TextFormat.unescapeBytes(token.substring(1, token.length() - 1)));
            case '0' -> HEX_OR_OCTAL.matcher(token).matches() ? "" + Long.decode(token) : withoutPlus(token);
            default -> withoutPlus(token);
        };
    }

    private static String withoutPlus(String number) {
        return number.replace("e+", "e").replace("E+", "E");
    }

    static String quote(ByteString bytes) {
        return '"' + TextFormat.escapeBytes(bytes) + '"';
    }

    /** Replaces escaped UTF-8 with its characters, because clients that use Wire read each escape as one character. */
    static String withUnicode(String text) {
        return ESCAPES.matcher(text).replaceAll(escapes -> {
            String octal = escapes.group(1);
            ByteString bytes = octal == null ? null : bytes(octal.translateEscapes());
            return bytes != null && bytes.isValidUtf8() ? bytes.toStringUtf8() : "$0";
        });
    }

    /** Returns the bytes of a string that Wire has read from a prepared text. */
    static ByteString bytes(String literal) {
        return ByteString.copyFrom(literal, StandardCharsets.ISO_8859_1);
    }
}
