package io.millrace.objects.store;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.millrace.objects.store.ObjectStoreException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Stores each object as a file. Thread-safe, also between processes.
 *
 * <p>A put creates at most the object's own folder, and never the root. So it fails if the volume is not mounted,
 * instead of filling the mount point. It writes to {@code KEY.DIGITS.tmp} first. Listings include these files, so that
 * garbage collection finds what a crash left behind.
 */
public final class DirectoryStore implements ObjectStore {
    /** The JDK copies heap bytes through a direct buffer of the size of the call, which the thread then keeps. */
    private static final int CHUNK_BYTES = 256 << 10;

    private final Path root;

    /** Numbers the temporary files. It starts at random, because other processes write here too. */
    private final AtomicLong writes = new AtomicLong(new SecureRandom().nextLong() >>> 2);

    public DirectoryStore(Path root) {
        this.root = root.toAbsolutePath();
    }

    @Override
    public void put(String key, ByteBuffer bytes) {
        Path file = file(key);
        Path folder = file.resolveSibling("");
        try {
            if (!folder.equals(root)) {
                createFolder(folder);
            }
            Path temporary = file.resolveSibling(file.getFileName() + "." + writes.getAndIncrement() + ".tmp");
            try {
                write(temporary, bytes.duplicate());
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(temporary);
            }
            sync(folder);
        } catch (NoSuchFileException e) {
            requireRoot();
            throw noDirectory(folder.resolveSibling(""));
        } catch (IOException e) {
            throw failed("write", file, e);
        }
    }

    private static void createFolder(Path folder) throws IOException {
        try {
            Files.createDirectory(folder);
        } catch (FileAlreadyExistsException e) {
            // Its creator may not have synced the parent yet.
        }
        sync(folder.resolveSibling(""));
    }

    private static void write(Path file, ByteBuffer bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(file, CREATE, TRUNCATE_EXISTING, WRITE)) {
            int end = bytes.limit();
            while (bytes.position() < end) {
                channel.write(bytes.limit(Math.min(end, bytes.position() + CHUNK_BYTES)));
            }
            channel.force(true);
        }
    }

    private static void sync(Path folder) throws IOException {
        try (FileChannel channel = FileChannel.open(folder, READ)) {
            channel.force(true);
        }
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
        try (FileChannel channel = FileChannel.open(file, READ)) {
            ByteBuffer bytes = ByteBuffer.allocate(length);
            while (bytes.position() < length) {
                bytes.limit(Math.min(length, bytes.position() + CHUNK_BYTES));
                if (channel.read(bytes, position + bytes.position()) < 0) {
                    throw ObjectStoreException.truncated(key, position + length);
                }
            }
            return bytes.array();
        } catch (NoSuchFileException e) {
            requireRoot();
            throw ObjectStoreException.missing(key);
        } catch (IOException e) {
            throw failed("read", file, e);
        }
    }

    @Override
    public OptionalLong head(String key) {
        Path file = file(key);
        try {
            return OptionalLong.of(Files.size(file));
        } catch (NoSuchFileException e) {
            requireRoot();
            return OptionalLong.empty();
        } catch (IOException e) {
            throw failed("read", file, e);
        }
    }

    @Override
    public List<Entry> page(String folder, String after) {
        List<Entry> entries = new ArrayList<>();
        String last = after;
        while (true) {
            String from = last;
            int wanted = PAGE_SIZE - entries.size();
            List<String> names = firstNames(file(folder), wanted, name -> (folder + "/" + name).compareTo(from) > 0);
            for (String name : names) {
                String key = folder + "/" + name;
                if (!Files.isDirectory(file(key))) {
                    head(key).ifPresent(size -> entries.add(new Entry(key, size)));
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
        return firstNames(root, PAGE_SIZE, name -> Files.isDirectory(root.resolve(name)));
    }

    private List<String> firstNames(Path folder, int limit, Predicate<String> wanted) {
        NavigableSet<String> first = new TreeSet<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
            for (Path file : files) {
                String name = String.valueOf(file.getFileName());
                boolean early = first.size() < limit || name.compareTo(first.last()) < 0;
                if (early && wanted.test(name) && Keys.isValid(name) && first.add(name) && first.size() > limit) {
                    first.pollLast();
                }
            }
        } catch (NoSuchFileException e) {
            requireRoot();
        } catch (IOException | DirectoryIteratorException e) {
            throw failed("list", folder, e);
        }
        return List.copyOf(first);
    }

    @Override
    public void delete(String key) {
        Path file = file(key);
        try {
            if (Files.deleteIfExists(file)) {
                // An erased record must not return after a power failure.
                sync(file.resolveSibling(""));
            } else {
                requireRoot();
            }
        } catch (IOException e) {
            throw failed("delete", file, e);
        }
    }

    @Override
    public List<String> warnings() {
        return List.of();
    }

    @Override
    public void close() {}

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

    private ObjectStoreException failed(String action, Path file, Exception cause) {
        requireRoot();
        String failure = "Cannot " + action + " " + file + " in the object store: ";
        return cause instanceof AccessDeniedException
                ? new ObjectStoreException(
                        Kind.DENIED, failure + "permission denied. Give the broker's user access to " + root, cause)
                : new ObjectStoreException(Kind.UNAVAILABLE, failure + cause, cause);
    }
}
