package io.millrace.objects.s3;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The settings that only some servers and buckets need. Immutable. It does not need the AWS SDK. The constructor throws
 * {@link IllegalArgumentException} with a message for the operator.
 *
 * @param authorities a PEM file with certificates to trust in addition to those of the JVM
 * @param kmsKeyId empty: the server chooses the key
 */
public record S3Options(Addressing addressing, @Nullable Path authorities, Encryption encryption, String kmsKeyId) {
    public static final S3Options DEFAULTS = new S3Options(Addressing.AUTO, null, Encryption.BUCKET_DEFAULT, "");

    /** Whether the bucket is named in the path or in the host. AUTO uses the host only for Amazon S3. */
    public enum Addressing {
        AUTO,
        PATH,
        VIRTUAL_HOSTED
    }

    /** The server-side encryption that an upload requests. */
    public enum Encryption {
        BUCKET_DEFAULT,
        SSE_S3,
        SSE_KMS
    }

    public S3Options {
        if (!kmsKeyId.isEmpty() && encryption != Encryption.SSE_KMS) {
            throw new IllegalArgumentException("object-store.kms-key-id requires object-store.encryption=sse-kms");
        }
        if (!kmsKeyId.matches("\\p{Graph}{0,2048}")) {
            throw new IllegalArgumentException(
                    "object-store.kms-key-id is not valid: use the ID, alias or ARN of a key");
        }
    }
}
