package io.millrace.objects;

import io.millrace.objects.s3.S3Options;
import io.millrace.objects.s3.S3Settings;
import io.millrace.objects.s3.S3Store;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.objects.store.ObjectStore;
import java.nio.file.Path;
import java.util.Map;

/**
 * The {@code object-store} settings of a broker. Immutable. The constructor throws {@link IllegalArgumentException} with
 * a message for the operator.
 *
 * @param url {@code s3://bucket/prefix} or a directory; normalized, so that brokers can compare it
 * @param endpoint empty: AWS
 * @param credentials one of {@link S3Settings#CREDENTIALS}
 */
public record StoreSettings(String url, String endpoint, String region, String credentials, S3Options options) {
    private static final String S3 = "s3://";
    private static final String FILE = "file://";

    public StoreSettings {
        url = normalizedUrl(url);
        if (url.startsWith(S3)) {
            S3Settings _ = S3Settings.of(url, endpoint, region, credentials, options);
        }
    }

    public StoreSettings(String url, String endpoint, String region, String credentials) {
        this(url, endpoint, region, credentials, S3Options.DEFAULTS);
    }

    /** Returns the URL without a trailing slash, and a directory as an absolute path. */
    public static String normalizedUrl(String url) {
        if (url.startsWith(S3)) {
            return S3Settings.normalizedUrl(url);
        }
        String directory = url.startsWith(FILE + "/") ? url.substring(FILE.length()) : url;
        if (directory.isBlank() || directory.matches("[A-Za-z][A-Za-z0-9+.-]*:/.*")) {
            throw new IllegalArgumentException(
                    "The URL of the object store is not valid: use s3://bucket/prefix or the path of a directory");
        }
        return Path.of(directory).toAbsolutePath().normalize().toString();
    }

    /**
     * Returns the store, without sending a request.
     *
     * @param environment the variables from which the credentials are read
     * @throws IllegalArgumentException if a variable that the credentials need is not set, or the authorities cannot be read
     */
    public ObjectStore open(Map<String, String> environment) {
        if (!url.startsWith(S3)) {
            return new DirectoryStore(Path.of(url));
        }
        try {
            return S3Store.open(S3Settings.of(url, endpoint, region, credentials, options), environment);
        } catch (NoClassDefFoundError e) {
            throw new IllegalArgumentException(
                    "Cannot use " + url + ": the AWS SDK is not on the class path. Use a directory instead", e);
        }
    }
}
