package io.millrace.objects.s3;

import io.millrace.objects.store.ObjectStoreException;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.util.Objects;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Explains the error responses of a server to an operator. */
final class Refusals {
    private static final int INSUFFICIENT_STORAGE = 507;

    /** Amazon S3 has no quotas, so each compatible server has its own code or message for them. */
    private static final Pattern FULL = Pattern.compile(
            "(?i)(quota|storage ?(cap|limit)) ?(exceeded|reached)|storage ?full|insufficient ?(storage|capacity)|no space left");

    private Refusals() {}

    static String code(AwsServiceException e) {
        return Objects.requireNonNullElse(e.awsErrorDetails().errorCode(), "status " + e.statusCode());
    }

    /** @param failure the beginning of the message, which names the request */
    static ObjectStoreException explain(S3Settings settings, String failure, String key, S3Exception e) {
        String code = code(e);
        String message = Objects.requireNonNullElse(e.awsErrorDetails().errorMessage(), "no message");
        String error = code + ": " + message;
        // A quota on the rate of requests does not mean that the store is full.
        if (e.statusCode() == INSUFFICIENT_STORAGE
                || (!e.isThrottlingException() && FULL.matcher(error).find())) {
            return new ObjectStoreException(Kind.FULL, failure + ObjectStoreException.fullReason(error), e);
        }
        Kind kind = Kind.DENIED;
        String reason;
        switch (code) {
            case "NoSuchKey" -> {
                return ObjectStoreException.missing(key);
            }
            case "InvalidRange" -> {
                return ObjectStoreException.damaged(key, "it ends before the requested bytes");
            }
            case "NoSuchBucket" -> {
                kind = Kind.NO_STORE;
                reason = "the bucket does not exist. Create it, or correct object-store.url";
            }
            case "PermanentRedirect", "AuthorizationHeaderMalformed" -> {
                kind = Kind.NO_STORE;
                reason = "the bucket is not in region " + settings.region() + ". Correct object-store.region";
            }
            case "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken" ->
                reason = "the credentials are wrong or have expired (" + code + "). Check those that"
                        + " object-store.authentication selects: " + settings.credentials();
            case "RequestTimeTooSkewed" -> reason = "the clocks of the broker and the store differ. Synchronize them";
            case "InvalidObjectState" ->
                reason = "the object is archived. Remove the bucket's lifecycle rule, and move its objects back to a"
                        + " storage class that can be read immediately";
            case "AccessDenied" ->
                reason = "access is denied. The credentials need s3:GetObject, s3:PutObject, s3:DeleteObject and"
                        + " s3:ListBucket, and the bucket's policy may require object-store.encryption. The server"
                        + " answered: " + message;
            default -> {
                kind = e.statusCode() == 401 || e.statusCode() == 403 ? Kind.DENIED : Kind.UNAVAILABLE;
                reason = "the server answered " + code + " (" + message + ")";
            }
        }
        return new ObjectStoreException(kind, failure + reason, e);
    }
}
