package io.millrace.objects.s3;

import io.millrace.text.Quote;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Where a bucket is, and how to log in. Immutable. It does not need the AWS SDK.
 *
 * @param prefix of all keys; empty, or with a slash at its end
 * @param endpoint null: AWS
 * @param credentials one of {@link #CREDENTIALS}
 * @param timeout the maximum time for which a request may make no progress
 */
public record S3Settings(
        String bucket,
        String prefix,
        @Nullable URI endpoint,
        String region,
        String credentials,
        S3Options options,
        Duration timeout) {
    /** The sources of credentials. The first is the default. Only the last two call a metadata address. */
    public static final List<String> CREDENTIALS = List.of("keys", "web-identity", "container", "instance");

    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final Pattern URL =
            Pattern.compile("s3://([a-z0-9][a-z0-9._-]{1,61}[a-z0-9])((?:/[\\w=-][\\w=.-]{0,63}){0,12})/?");
    private static final Pattern ENDPOINT = Pattern.compile("https?://([\\w.-]+|\\[[0-9A-Fa-f:]+])(?::(\\d{1,5}))?/?");

    /** Parses the settings, or throws {@link IllegalArgumentException}. An empty endpoint is AWS. */
    public static S3Settings of(String url, String endpoint, String region, String credentials, S3Options options) {
        Matcher parts = parts(url);
        if (!endpoint.isEmpty() && !isEndpoint(endpoint)) {
            throw new IllegalArgumentException(
                    "object-store.endpoint is not valid: use https://host or http://host, with an optional port");
        }
        if (!region.matches("[A-Za-z0-9-]{1,63}")) {
            throw new IllegalArgumentException(
                    "object-store.region " + Quote.of(region) + " is not valid: use a name such as us-east-1");
        }
        if (!CREDENTIALS.contains(credentials)) {
            throw new IllegalArgumentException(
                    "object-store.authentication is not valid: use one of " + String.join(", ", CREDENTIALS));
        }
        String path = parts.group(2);
        return new S3Settings(
                parts.group(1),
                path.isEmpty() ? "" : path.substring(1) + "/",
                endpoint.isEmpty() ? null : URI.create(endpoint),
                region,
                credentials,
                options,
                TIMEOUT);
    }

    boolean usesPathStyle() {
        return switch (options.addressing()) {
            case AUTO -> endpoint != null;
            case PATH -> true;
            case VIRTUAL_HOSTED -> false;
        };
    }

    private static boolean isEndpoint(String text) {
        Matcher parts = ENDPOINT.matcher(text);
        return parts.matches() && (parts.group(2) == null || Integer.parseInt(parts.group(2)) <= 65_535);
    }

    public static String normalizedUrl(String url) {
        Matcher parts = parts(url);
        return "s3://" + parts.group(1) + parts.group(2);
    }

    private static Matcher parts(String url) {
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            // The URL is not repeated, because it may contain a password.
            throw new IllegalArgumentException("The URL of the object store is not valid: use s3://bucket or"
                    + " s3://bucket/prefix. A bucket has 3 to 63 lowercase letters, digits, dots, hyphens and"
                    + " underscores; a prefix has letters, digits and the characters / . _ = -");
        }
        return parts;
    }
}
