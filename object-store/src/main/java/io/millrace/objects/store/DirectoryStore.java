package io.millrace.objects.store;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.millrace.common.Directories;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Stores each object as a file. Thread-safe, also between processes.
 *
 * <p>A put creates at most the object's own folder, and never the root. So it fails if the volume is not mounted,
 * instead of filling the mount point. It writes to {@code KEY.DIGITS.tmp} first. Listings include these files, so that
 * garbage collection finds what a crash left behind.
 *
 * <p>A request fails when the file system makes no progress. Its pending system call may still take effect, but it then
 * changes no object. Reads and listings write no object, so they work on a read-only mount.
 *
 * <p>The first put or listing in a folder of the root, which is a repository, closes that folder to users outside its owner
 * and group. The root belongs to the operator, and stays unchanged.
 */
public final class DirectoryStore implements ObjectStore {
    /** The JDK copies heap bytes through a direct buffer of the size of the call, which the thread then keeps. */
    private static final int CHUNK_BYTES = 256 << 10;

    /** A write is synced in parts of this size, because one long sync on a slow mount would look like a stall. */
    private static final int SYNC_BYTES = 16 * CHUNK_BYTES;

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Path root;
    private final FileRequests requests;

    /** Numbers the temporary files. It starts at random, because other processes write here too. */
    private final AtomicLong writes;

    /** The folders of the root whose permissions were checked, and whether other users may still have access. */
    private final Map<Path, Boolean> isOpen = new ConcurrentHashMap<>();

    private interface Steps<T> {
        T run(FileRequest request) throws IOException;
    }

    public DirectoryStore(Path root) {
        this(root, TIMEOUT, new SecureRandom().nextLong() >>> 2);
    }

    DirectoryStore(Path root, Duration timeout, long firstWrite) {
        this.root = root.toAbsolutePath();
        this.requests = new FileRequests(timeout);
        this.writes = new AtomicLong(firstWrite);
    }

    @Override
    public void put(String key, ByteBuffer bytes) {
        Path file = file(key);
        Path folder = file.resolveSibling("");
        var _ = run("write", file, new FileRequest(bytes.duplicate()), request -> {
            try {
                if (!folder.equals(root)) {
                    createFolder(folder, request);
                    closeRepository(folder);
                }
                replace(file, request);
                Directories.force(folder);
                return file;
            } catch (NoSuchFileException e) {
                requireRoot();
                throw noDirectory(folder.resolveSibling(""));
            }
        });
    }

    private static void createFolder(Path folder, FileRequest request) throws IOException {
        try {
            Files.createDirectory(folder);
        } catch (FileAlreadyExistsException e) {
            // Its creator may not have synced the parent yet.
        }
        request.nextStep();
        Directories.force(folder.resolveSibling(""));
    }

    /** Closes the folder of the root that contains this one. A folder of another user stays usable. */
    private void closeRepository(Path folder) {
        Path repository = root.resolve(root.relativize(folder).getName(0));
        if (!isOpen.getOrDefault(repository, true) || !Files.isDirectory(repository)) {
            return;
        }
        try {
            Directories.closeToOthers(repository);
            isOpen.put(repository, false);
        } catch (IOException e) {
            isOpen.put(repository, true);
        }
    }

    private void replace(Path file, FileRequest request) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + "." + writes.getAndIncrement() + ".tmp");
        request.nextStep();
        try {
            write(temporary, request);
            request.nextStep();
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    private static void write(Path file, FileRequest request) throws IOException {
        ByteBuffer chunk = chunk(request);
        try (FileChannel channel = FileChannel.open(file, CREATE, TRUNCATE_EXISTING, WRITE)) {
            long written = 0;
            do {
                request.take(chunk);
                while (chunk.hasRemaining()) {
                    request.nextStep();
                    written += channel.write(chunk);
                }
                if (written % SYNC_BYTES == 0 || request.remaining() == 0) {
                    request.nextStep();
                    channel.force(true);
                }
            } while (request.remaining() > 0);
        }
    }

    private static ByteBuffer chunk(FileRequest request) {
        return ByteBuffer.allocate(Math.min(CHUNK_BYTES, request.remaining()));
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        long size = head(key).orElseThrow(() -> ObjectStoreException.missing(key));
        if (size > maxBytes) {
            throw ObjectStoreException.tooLarge(key, maxBytes);
        }
        return get(key, 0, (int) size);
    }

    @Override
    public byte[] get(String key, long position, int length) {
        Path file = file(key);
        byte[] bytes = new byte[length];
        var _ = run("read", file, new FileRequest(ByteBuffer.wrap(bytes)), request -> {
            ByteBuffer chunk = chunk(request);
            try (FileChannel channel = FileChannel.open(file, READ)) {
                while (request.remaining() > 0) {
                    request.nextStep();
                    chunk.clear().limit(Math.min(CHUNK_BYTES, request.remaining()));
                    if (channel.read(chunk, position + length - request.remaining()) < 0) {
                        throw ObjectStoreException.truncated(key, position + length);
                    }
                    request.append(chunk.flip());
                }
                return file;
            } catch (NoSuchFileException e) {
                requireRoot();
                throw ObjectStoreException.missing(key);
            }
        });
        return bytes;
    }

    @Override
    public OptionalLong head(String key) {
        Path file = file(key);
        return run("read", file, new FileRequest(), request -> size(file));
    }

    private OptionalLong size(Path file) throws IOException {
        try {
            return OptionalLong.of(Files.size(file));
        } catch (NoSuchFileException e) {
            requireRoot();
            return OptionalLong.empty();
        }
    }

    @Override
    public List<Entry> page(String folder, String after) {
        return run("list", file(folder), new FileRequest(), request -> page(folder, after, request));
    }

    private List<Entry> page(String folder, String after, FileRequest request) throws IOException {
        closeRepository(file(folder));
        List<Entry> entries = new ArrayList<>();
        String last = after;
        while (true) {
            String from = last;
            int wanted = PAGE_SIZE - entries.size();
            List<String> names =
                    firstNames(file(folder), wanted, request, name -> (folder + "/" + name).compareTo(from) > 0);
            for (String name : names) {
                request.nextStep();
                String key = folder + "/" + name;
                if (!Files.isDirectory(file(key))) {
                    size(file(key)).ifPresent(size -> entries.add(new Entry(key, size)));
                }
                last = key;
            }
            // A file that vanished meanwhile must not make the page look like the last one.
            if (names.size() < wanted || entries.size() == PAGE_SIZE) {
                return entries;
            }
        }
    }

    @Override
    public List<String> folders() {
        return run(
                "list",
                root,
                new FileRequest(),
                request -> firstNames(root, PAGE_SIZE, request, name -> Files.isDirectory(root.resolve(name))));
    }

    private List<String> firstNames(Path folder, int limit, FileRequest request, Predicate<String> wanted)
            throws IOException {
        NavigableSet<String> first = new TreeSet<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
            for (Path file : files) {
                request.nextStep();
                String name = String.valueOf(file.getFileName());
                boolean early = first.size() < limit || name.compareTo(first.last()) < 0;
                if (early && wanted.test(name) && Keys.isValid(name) && first.add(name) && first.size() > limit) {
                    first.pollLast();
                }
            }
        } catch (NoSuchFileException e) {
            requireRoot();
        }
        return List.copyOf(first);
    }

    @Override
    public void delete(String key) {
        Path file = file(key);
        var _ = run("delete", file, new FileRequest(), request -> {
            // On a mount that already hangs, the request is abandoned in this lookup, and so deletes nothing later.
            var _ = size(file);
            request.nextStep();
            if (Files.deleteIfExists(file)) {
                // An erased record must not return after a power failure.
                Directories.force(file.resolveSibling(""));
            } else {
                requireRoot();
            }
            return file;
        });
    }

    @Override
    public List<String> warnings() {
        return isOpen.entrySet().stream()
                .filter(Map.Entry::getValue)
                .map(open -> "Other users can read the backups in " + open.getKey()
                        + ", and the broker cannot change that. Run: chmod o= " + open.getKey())
                .sorted()
                .toList();
    }

    @Override
    public void close() {
        requests.close();
    }

    @Override
    public String toString() {
        return root.toString();
    }

    private Path file(String key) {
        return root.resolve(Keys.checked(key));
    }

    private void requireRoot() {
        if (!Files.isDirectory(root)) {
            throw noDirectory(root);
        }
    }

    private static ObjectStoreException noDirectory(Path directory) {
        return new ObjectStoreException(
                Kind.NO_STORE,
                "Directory " + directory + " of the object store does not exist. Mount or create it, or correct"
                        + " object-store.url");
    }

    private <T> T run(String action, Path file, FileRequest request, Steps<T> steps) {
        return requests.run(action, file, request, running -> {
            try {
                return steps.run(running);
            } catch (IOException | DirectoryIteratorException e) {
                requireRoot();
                throw failed(action, file, e);
            }
        });
    }

    /** Java reports most error numbers only as the text of the C library. */
    private ObjectStoreException failed(String action, Path file, Exception cause) {
        String error = String.valueOf(cause instanceof FileSystemException e ? e.getReason() : cause.getMessage());
        Kind kind = Kind.DENIED;
        String reason;
        if (cause instanceof AccessDeniedException) {
            reason = "permission denied. Give the broker's user access to " + root;
        } else if (error.contains("Read-only file system")) {
            reason = "the file system is read-only. Mount it with write access";
        } else if (error.matches("(?i).*(no space left|quota exceeded).*")) {
            kind = Kind.FULL;
            reason = ObjectStoreException.fullReason(error);
        } else {
            kind = Kind.UNAVAILABLE;
            reason = cause.toString();
        }
        return FileRequests.failure(kind, action, file, reason, cause);
    }
}
