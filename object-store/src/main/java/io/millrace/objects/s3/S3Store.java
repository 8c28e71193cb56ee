package io.millrace.objects.s3;

import io.millrace.common.Digests;
import io.millrace.objects.store.DeletedObjects;
import io.millrace.objects.store.Keys;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.cert.CertPathBuilderException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectStorageClass;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.ServerSideEncryption;
import software.amazon.awssdk.services.sts.model.StsException;

/** Stores objects in a bucket of S3 or of a compatible server. Thread-safe. */
public final class S3Store implements ObjectStore {
    private static final Pattern RANGE = Pattern.compile("bytes (\\d{1,18})-\\d+/(\\d{1,18})");

    private final S3Settings settings;
    private final S3Clients clients;
    private final S3Client s3;
    private final String bucket;

    private S3Store(S3Settings settings, S3Clients clients) {
        this.settings = settings;
        this.clients = clients;
        this.s3 = clients.s3();
        this.bucket = settings.bucket();
    }

    /** Sends no request. Throws {@link IllegalArgumentException} if credentials or certificates are missing. */
    public static ObjectStore open(S3Settings settings, Map<String, String> environment) {
        return new S3Store(settings, new S3Clients(settings, environment));
    }

    @Override
    public void put(String key, ByteBuffer bytes) {
        ByteBuffer heap = bytes.hasArray()
                ? bytes
                : ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip();
        // Unlike the newer checksums, every server verifies this one.
        MessageDigest md5 = Digests.of("MD5");
        md5.update(heap.duplicate());
        String checksum = Base64.getEncoder().encodeToString(md5.digest());
        RequestBody body = RequestBody.fromContentProvider(
                () -> new ByteArrayInputStream(heap.array(), heap.arrayOffset() + heap.position(), heap.remaining()),
                heap.remaining(),
                "application/octet-stream");
        PutObjectRequest request = upload().key(path(key)).contentMD5(checksum).build();
        call("write", key, () -> s3.putObject(request, body));
    }

    private PutObjectRequest.Builder upload() {
        PutObjectRequest.Builder request = PutObjectRequest.builder().bucket(bucket);
        String keyId = settings.options().kmsKeyId();
        return switch (settings.options().encryption()) {
            case BUCKET_DEFAULT -> request;
            case SSE_S3 -> request.serverSideEncryption(ServerSideEncryption.AES256);
            case SSE_KMS ->
                request.serverSideEncryption(ServerSideEncryption.AWS_KMS).ssekmsKeyId(keyId.isEmpty() ? null : keyId);
        };
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        return download(key, null, (response, body) -> {
            byte[] bytes = body.readNBytes(maxBytes);
            if (body.read() >= 0) {
                throw ObjectStoreException.tooLarge(key, maxBytes);
            }
            if (response.contentLength() != null && bytes.length < response.contentLength()) {
                throw closedEarly();
            }
            return bytes;
        });
    }

    /** Only the server's own statement of the size proves an object too short. */
    @Override
    public byte[] get(String key, long position, int length) {
        long last = position + length - 1;
        return download(key, "bytes=" + position + "-" + last, (response, body) -> {
            Matcher sent = RANGE.matcher(Objects.requireNonNullElse(response.contentRange(), ""));
            if (!sent.matches() || Long.parseLong(sent.group(1)) != position) {
                throw new IOException("the server ignored the range of the request");
            }
            if (Long.parseLong(sent.group(2)) <= last) {
                throw ObjectStoreException.truncated(key, last + 1);
            }
            byte[] bytes = new byte[length];
            if (body.readNBytes(bytes, 0, length) < length) {
                throw closedEarly();
            }
            return bytes;
        });
    }

    private byte[] download(String key, @Nullable String range, ResponseTransformer<GetObjectResponse, byte[]> reader) {
        String path = path(key);
        return call(
                "read",
                key,
                () -> s3.getObject(from -> from.bucket(bucket).key(path).range(range), reader));
    }

    private static IOException closedEarly() {
        return new EOFException("the connection was closed before the end of the object");
    }

    /** Uses a listing, because the response to HEAD does not tell a missing key from a missing bucket. */
    @Override
    public OptionalLong head(String key) {
        String path = path(key);
        List<Entry> found = new ArrayList<>();
        list(key, request -> request.prefix(path).maxKeys(1), page -> {
            page.contents().forEach(object -> found.add(new Entry(object.key(), object.size())));
            return found.isEmpty();
        });
        return found.stream()
                .filter(entry -> entry.key().equals(path))
                .mapToLong(Entry::size)
                .findAny();
    }

    @Override
    public List<Entry> page(String folder, String after) {
        String path = path(folder) + "/";
        List<Entry> entries = new ArrayList<>();
        list(
                folder,
                request -> request.prefix(path).startAfter(after.isEmpty() ? null : settings.prefix() + after),
                page -> {
                    page.contents().stream()
                            .map(object -> new Entry(relative(object.key()), object.size(), isArchived(object)))
                            .filter(entry -> Keys.isValid(entry.key()))
                            .limit(PAGE_SIZE - entries.size())
                            .forEach(entries::add);
                    return entries.size() < PAGE_SIZE;
                });
        return entries;
    }

    private static boolean isArchived(S3Object object) {
        return object.storageClass() == ObjectStorageClass.GLACIER
                || object.storageClass() == ObjectStorageClass.DEEP_ARCHIVE;
    }

    @Override
    public List<String> folders() {
        List<String> names = new ArrayList<>();
        list("the folders", request -> request.prefix(settings.prefix()), page -> {
            page.commonPrefixes().stream()
                    .map(folder -> relative(folder.prefix()).replace("/", ""))
                    .filter(Keys::isValid)
                    .forEach(names::add);
            return names.size() < PAGE_SIZE;
        });
        return names.stream().sorted().limit(PAGE_SIZE).toList();
    }

    /** Passes on responses until {@code wantsMore} is false. A server may end one early, even without any key. */
    private void list(
            String what, Consumer<ListObjectsV2Request.Builder> options, Predicate<ListObjectsV2Response> wantsMore) {
        ListObjectsV2Request.Builder request =
                ListObjectsV2Request.builder().bucket(bucket).delimiter("/").applyMutation(options);
        while (true) {
            ListObjectsV2Response page = call("list", what, () -> s3.listObjectsV2(request.build()));
            if (page.isTruncated() == null) {
                throw new ObjectStoreException(
                        Kind.UNAVAILABLE,
                        failure("list", what) + "the response is not a listing. Check object-store.endpoint");
            }
            if (!wantsMore.test(page) || !page.isTruncated()) {
                return;
            }
            String next = page.nextContinuationToken();
            if (next == null || next.equals(request.build().continuationToken())) {
                throw new ObjectStoreException(
                        Kind.UNAVAILABLE, failure("list", what) + "the server does not continue its listing");
            }
            request.continuationToken(next);
        }
    }

    @Override
    public void delete(String key) {
        String path = path(key);
        try {
            call("delete", key, () -> s3.deleteObject(of -> of.bucket(bucket).key(path)));
        } catch (ObjectStoreException e) {
            if (e.kind() != Kind.MISSING) {
                throw e;
            }
        }
    }

    @Override
    public List<String> warnings() {
        return rules().warnings();
    }

    @Override
    public DeletedObjects deletedObjects() {
        return rules().deletedObjects();
    }

    private BucketRules rules() {
        return call("read", "the settings", () -> new BucketRules(s3, bucket, settings.prefix()));
    }

    @Override
    public void close() {
        clients.close();
    }

    @Override
    public String toString() {
        return "s3://" + bucket + "/" + settings.prefix()
                + (settings.endpoint() == null ? "" : " at " + settings.endpoint());
    }

    private String path(String key) {
        return settings.prefix() + Keys.checked(key);
    }

    private String relative(String path) {
        return path.substring(settings.prefix().length());
    }

    private <T> T call(String action, String key, Supplier<T> request) {
        try {
            return request.get();
        } catch (S3Exception e) {
            throw Refusals.explain(settings, failure(action, key), key, e);
        } catch (StsException e) {
            throw new ObjectStoreException(
                    e.statusCode() < 500 ? Kind.DENIED : Kind.UNAVAILABLE,
                    failure(action, key) + "the login with web-identity credentials has failed: " + e.getMessage(),
                    e);
        } catch (SdkException | UncheckedIOException e) {
            Throwable cause = e;
            while (cause.getCause() != null && !(cause instanceof ObjectStoreException)) {
                cause = cause.getCause();
            }
            String reason = cause instanceof CertPathBuilderException
                    ? "the server's certificate is not trusted. Add its CA to object-store.authorities"
                    : cause.toString();
            throw cause instanceof ObjectStoreException own
                    ? own
                    : new ObjectStoreException(Kind.UNAVAILABLE, failure(action, key) + reason, e);
        }
    }

    private String failure(String action, String key) {
        return "Cannot " + action + " " + key + " in " + this + ": ";
    }
}
