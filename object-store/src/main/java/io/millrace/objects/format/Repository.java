package io.millrace.objects.format;

import com.google.protobuf.Parser;
import io.millrace.backup.v1.PackIndex;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStore.Entry;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.objects.store.ObjectStoreException.Kind;
import io.millrace.text.Quote;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * The objects that one cluster writes to a store. Stateless and thread-safe. All methods block, and fail with an
 * {@link ObjectStoreException}. Only the store repeats a failed request.
 *
 * <p>An object counts as missing only while the repository {@link #exists}. Otherwise the failure is NO_STORE, because a
 * volume that is not mounted looks empty. Listings are checked in the same way. A read of records also needs
 * {@code repository.json} to report a loss, because an unfinished copy of the store lacks packs.
 */
public record Repository(ObjectStore store, String id) {
    /** The version of the objects that this release writes, and the newest that it reads. */
    public static final int FORMAT = 1;

    private static final int MAX_JSON_BYTES = 16 << 20;
    private static final int MAX_PART_BYTES = 2 * SnapshotWriter.MAX_FRAME_BYTES;
    private static final Pattern ID = Pattern.compile("[0-9a-z][0-9a-z-]{0,63}");
    private static final Pattern NUMBERED = Pattern.compile(".*/([0-9]{10}-[0-9a-f]{16})\\.[a-z]+(\\.[0-9]+\\.tmp)?");

    /**
     * A pack or snapshot part in a listing.
     *
     * @param complete false: the temporary file of a write that is running or has crashed
     * @param archived see {@link Entry#archived}
     */
    public record Listed(ObjectId id, String key, long size, boolean complete, boolean archived) {}

    /** Throws {@link IllegalArgumentException} if the id is not valid. */
    public Repository {
        checkedId(id);
    }

    static String checkedId(String id) {
        if (!ID.matcher(id).matches()) {
            throw new IllegalArgumentException(Quote.of(id) + " is not a valid repository id");
        }
        return id;
    }

    static void checkFormat(String key, int format) {
        if (format > FORMAT) {
            throw new ObjectStoreException(
                    Kind.NEWER_FORMAT,
                    "Object " + key + " has format " + format + ", but this version of Millrace reads formats up to "
                            + FORMAT + ". Upgrade the brokers");
        }
        if (format < 1) {
            throw ObjectStoreException.damaged(key, "its format is not valid");
        }
    }

    /** Returns the repositories in a store, sorted by id. */
    public static List<Repository> all(ObjectStore store) {
        return store.folders().stream()
                .flatMap(name -> find(store, name).stream())
                .toList();
    }

    /** Returns the repository with this id, which may be any text; empty if the store has none. */
    public static Optional<Repository> find(ObjectStore store, String id) {
        return ID.matcher(id).matches()
                ? Optional.of(new Repository(store, id)).filter(Repository::exists)
                : Optional.empty();
    }

    /** Writes {@code repository.json}. Fails with NO_STORE if the bucket or directory does not exist. */
    public void create(String clusterId) {
        // Some servers would create a mistyped bucket on the first write.
        store.folders();
        putVerified(descriptionKey(), JsonObjects.repository(id, clusterId));
    }

    /** Whether the repository has its description, or at least a restore point. That is enough to read from it. */
    public boolean exists() {
        return hasDescription() || hasManifests();
    }

    /** Fails with NO_STORE unless the repository {@link #exists}. */
    public void requireExists() {
        if (!exists()) {
            throw absent();
        }
    }

    /** Fails with NO_STORE unless {@code repository.json} exists, which uploads, evictions and deletions require. */
    public void requireDescription() {
        if (hasDescription()) {
            return;
        }
        if (!hasManifests()) {
            throw absent();
        }
        throw new ObjectStoreException(
                Kind.NO_STORE,
                "Repository " + id + " in " + store + " is incomplete: repository.json is missing. Check for an"
                        + " unfinished copy of the store, and for a lifecycle rule. Put the missing objects back, or"
                        + " continue the backups in a new repository with: millrace backup init");
    }

    public boolean hasDescription() {
        return store.head(descriptionKey()).isPresent();
    }

    private boolean hasManifests() {
        return jsonNames(store.page(id + "/manifests", "").stream())
                .anyMatch(name -> ManifestId.parse(name).isPresent());
    }

    private ObjectStoreException absent() {
        return new ObjectStoreException(
                Kind.NO_STORE,
                "Repository " + id + " does not exist in " + store + ". Check that object-store.url is correct,"
                        + " and that a directory is mounted and shared by all brokers. If the cluster has left the store of its repository,"
                        + " continue in this one with: millrace backup init");
    }

    /** Reads {@code repository.json}, and returns the id of the cluster that writes here. */
    public String clusterId() {
        return JsonObjects.clusterId(descriptionKey(), read(() -> store.get(descriptionKey(), MAX_JSON_BYTES)));
    }

    /** Reads the description, and writes and deletes an object that no backup uses. */
    public void probe() {
        String key = id + "/probes/probe";
        store.put(key, JsonObjects.repository(id, clusterId()));
        delete(key);
    }

    // ---- packs

    public String packKey(ObjectId pack) {
        return id + "/packs/" + pack + ".pack";
    }

    /** Uploads a pack, and returns its size. */
    public int putPack(ObjectId pack, PackWriter blocks) {
        ByteBuffer bytes = blocks.finish();
        store.put(packKey(pack), bytes);
        return bytes.remaining();
    }

    /** Uploads a pack whose blocks replace others, and reads it back. */
    public void putVerifiedPack(ObjectId pack, PackWriter blocks) {
        putVerified(packKey(pack), blocks.finish());
    }

    /** Returns bytes of a pack, without verifying them. */
    public byte[] readPack(ObjectId pack, long position, int length) {
        return read(() -> store.get(packKey(pack), position, length), this::requireDescription);
    }

    /** Returns the bytes of a block, after comparing them with the checksum in the index. */
    public byte[] readBlock(ObjectId pack, PackIndex.Block block) {
        byte[] bytes = readPack(pack, block.getPosition(), block.getLength());
        if (Packs.checksum(ByteBuffer.wrap(bytes)) != block.getCrc32C()) {
            throw ObjectStoreException.damaged(
                    packKey(pack), "the checksum of the block at position " + block.getPosition() + " does not match");
        }
        return bytes;
    }

    /** Returns the size of a pack; empty if it is missing. */
    public OptionalLong packSize(ObjectId pack) {
        return size(packKey(pack));
    }

    public PackIndex packIndex(ObjectId pack) {
        return packIndex(pack, packSize(pack).orElseThrow(() -> ObjectStoreException.missing(packKey(pack))));
    }

    /** @param size of the pack, from a listing */
    public PackIndex packIndex(ObjectId pack, long size) {
        return read(() -> Packs.index(store, packKey(pack), size));
    }

    /** Lists the packs by ascending number, lazily. */
    public Stream<Listed> packs() {
        return numbered("packs");
    }

    // ---- snapshots

    public String snapshotKey(ObjectId part) {
        return id + "/snapshots/" + part + ".snapshot";
    }

    /** Returns the entries of a snapshot. Parts are read and verified as the iterator advances. */
    public <T> Iterator<T> readSnapshot(List<SnapshotPart> parts, Parser<T> parser) {
        return new SnapshotReader<>(this, parts, parser);
    }

    /** Returns the compressed bytes of a part, after comparing them with its size and checksum. */
    public byte[] readPart(SnapshotPart part) {
        String key = snapshotKey(part.id());
        byte[] bytes = read(() -> store.get(key, Math.min(part.size(), MAX_PART_BYTES)));
        if (!SnapshotWriter.sha256(bytes).equals(part.sha256())) {
            throw ObjectStoreException.damaged(key, "its checksum differs from the one in the manifest");
        }
        return bytes;
    }

    /** Lists the snapshot parts by ascending number, lazily. */
    public Stream<Listed> snapshotParts() {
        return numbered("snapshots");
    }

    // ---- manifests

    public String manifestKey(ManifestId manifest) {
        return id + "/manifests/" + manifest + ".json";
    }

    public void putManifest(Manifest manifest) {
        putVerified(manifestKey(manifest.id()), JsonObjects.manifest(manifest));
    }

    public Manifest manifest(ManifestId manifestId) {
        String key = manifestKey(manifestId);
        Manifest manifest = JsonObjects.manifest(key, read(() -> store.get(key, MAX_JSON_BYTES)));
        if (!manifest.id().equals(manifestId)) {
            throw ObjectStoreException.damaged(key, "it contains restore point " + manifest.id());
        }
        return manifest;
    }

    /**
     * Returns the shard time of a restore point, or its date if the manifest is lost or may not be read, as when it is
     * archived. The result alone therefore justifies no deletion.
     */
    public long shardMillis(ManifestId point) {
        try {
            return manifest(point).shardMillis();
        } catch (ObjectStoreException e) {
            if (!e.isLoss() && e.kind() != Kind.DENIED) {
                throw e;
            }
            return point.timeMillis();
        }
    }

    public boolean hasManifest(ManifestId manifest) {
        return size(manifestKey(manifest)).isPresent();
    }

    /** Lists the restore points from a number on, by ascending number, lazily. */
    public Stream<ManifestId> manifests(long fromNumber) {
        if (fromNumber > ObjectId.MAX_NUMBER) {
            return Stream.empty();
        }
        return jsonNames(list("manifests", id + "/manifests/" + ObjectId.digits(Math.max(0, fromNumber))))
                .flatMap(name -> ManifestId.parse(name).stream());
    }

    // ---- notices

    /** A notice replaces a manifest that a full store has no room for, so that a clone sees the other writer. */
    public String noticeKey(ManifestId backup) {
        return id + "/manifests/" + backup + ".notice";
    }

    public void putNotice(ManifestId backup) {
        store.put(noticeKey(backup), ByteBuffer.wrap(new byte[] {'\n'}));
    }

    /** Lists the restore points and the notices from a number on, lazily. */
    public Stream<ManifestId> manifestsAndNotices(long fromNumber) {
        return list("manifests", id + "/manifests/" + ObjectId.digits(fromNumber))
                .flatMap(entry -> ManifestId.parse(entry.key().replaceAll(".*/|\\.(json|notice)$", "")).stream());
    }

    // ---- locks

    public String lockKey(ObjectId lock) {
        return id + "/locks/" + lock + ".json";
    }

    public void putLock(Lock lock) {
        putVerified(lockKey(lock.id()), JsonObjects.lock(lock));
    }

    /** Lists the locks by ascending number, without reading them. */
    public List<ObjectId> lockIds() {
        return jsonNames(list("locks", ""))
                .flatMap(name -> ObjectId.parse(name).stream())
                .toList();
    }

    /** Reads all locks. A damaged one still keeps its objects, and is returned with an empty cluster id. */
    public List<Lock> locks() {
        List<Lock> locks = new ArrayList<>();
        for (ObjectId lock : lockIds()) {
            try {
                locks.add(JsonObjects.lock(lockKey(lock), lock, read(() -> store.get(lockKey(lock), MAX_JSON_BYTES))));
            } catch (ObjectStoreException e) {
                if (e.kind() == Kind.DAMAGED) {
                    locks.add(new Lock(lock, "", 0, "damaged"));
                } else if (e.kind() != Kind.MISSING) {
                    throw e;
                }
            }
        }
        return locks;
    }

    /** Deletes an object of this repository, if it exists. */
    public void delete(String key) {
        if (!key.startsWith(id + "/")) {
            throw new IllegalArgumentException(key + " is not in repository " + id);
        }
        store.delete(key);
    }

    /** Writes an object, and reads it back. If it differs, it is deleted, and the call fails with UNAVAILABLE. */
    void putVerified(String key, ByteBuffer bytes) {
        store.put(key, bytes);
        if (!hasContent(key, bytes.slice())) {
            // A damaged lock still keeps its objects.
            if (!key.startsWith(id + "/locks/")) {
                store.delete(key);
            }
            throw new ObjectStoreException(
                    Kind.UNAVAILABLE,
                    "Object " + key + " differs from what was uploaded. Check " + store
                            + ", and any proxy in front of it");
        }
    }

    private boolean hasContent(String key, ByteBuffer bytes) {
        try {
            for (int position = 0; position < bytes.limit(); position += PackWriter.BLOCK_BYTES) {
                int length = Math.min(PackWriter.BLOCK_BYTES, bytes.limit() - position);
                byte[] stored = length == bytes.limit() ? store.get(key, length) : store.get(key, position, length);
                if (!ByteBuffer.wrap(stored).equals(bytes.slice(position, length))) {
                    return false;
                }
            }
            return true;
        } catch (ObjectStoreException e) {
            if (!e.isLoss()) {
                throw e;
            }
            return false;
        }
    }

    private String descriptionKey() {
        return id + "/repository.json";
    }

    private <T> T read(Supplier<T> request) {
        return read(request, this::requireExists);
    }

    /** Reads again after the check of the repository, which may have been mounted in between. */
    private static <T> T read(Supplier<T> request, Runnable checkRepository) {
        try {
            return request.get();
        } catch (ObjectStoreException e) {
            if (e.kind() != Kind.MISSING) {
                throw e;
            }
            checkRepository.run();
            return request.get();
        }
    }

    private OptionalLong size(String key) {
        OptionalLong size = store.head(key);
        if (size.isPresent()) {
            return size;
        }
        requireExists();
        return store.head(key);
    }

    private Stream<Listed> numbered(String folder) {
        return list(folder, "").flatMap(entry -> {
            Matcher name = NUMBERED.matcher(entry.key());
            Optional<ObjectId> object = name.matches() ? ObjectId.parse(name.group(1)) : Optional.empty();
            return object
                    .map(found -> new Listed(found, entry.key(), entry.size(), name.group(2) == null, entry.archived()))
                    .stream();
        });
    }

    private static Stream<String> jsonNames(Stream<Entry> entries) {
        return entries.map(Entry::key)
                .filter(key -> key.endsWith(".json"))
                .map(key -> key.substring(key.lastIndexOf('/') + 1, key.lastIndexOf('.')));
    }

    private Stream<Entry> list(String folder, String after) {
        Iterator<Entry> entries = store.list(id + "/" + folder, after);
        if (!entries.hasNext()) {
            requireExists();
            entries = store.list(id + "/" + folder, after);
        }
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(entries, Spliterator.ORDERED), false);
    }
}
