package io.millrace.broker.host;

import io.millrace.common.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prevents other users of the machine from reading the records. Permissions stay unchanged where the file system does
 * not support them or the owner is another user. A volume may belong to root, as with Kubernetes' {@code fsGroup};
 * there the broker changes only the directories that it created.
 */
public final class DirectoryAccess {
    private static final Logger LOG = LoggerFactory.getLogger(DirectoryAccess.class);
    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");

    private DirectoryAccess() {}

    /**
     * Runs before the data directory is opened. Creates it for its owner alone, or removes the access of other users to
     * an existing one. The access of its group stays unchanged.
     */
    public static void narrow(Path root) {
        try {
            Directories.createPrivate(root);
            if (isSupported(root) && isOwn(root)) {
                Directories.closeToOthers(root);
            }
        } catch (IOException e) {
            LOG.debug("Cannot restrict the permissions of {}; leaving them unchanged", root, e);
        }
    }

    private static boolean isSupported(Path root) {
        return root.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    /** Runs once the subdirectories exist, and restricts them to the owner. */
    public static void narrowFolders(Path root) {
        if (!isSupported(root)) {
            return;
        }
        try (Stream<Path> inside = Files.list(root)) {
            List<Path> folders = inside.filter(each -> Files.isDirectory(each, LinkOption.NOFOLLOW_LINKS))
                    .toList();
            for (Path folder : folders) {
                if (isOwn(folder) && !Files.getPosixFilePermissions(folder).equals(OWNER_ONLY)) {
                    Files.setPosixFilePermissions(folder, OWNER_ONLY);
                }
            }
        } catch (IOException e) {
            LOG.warn("Other users of this machine may be able to read the records in {}: {}", root, e.toString());
        }
    }

    private static boolean isOwn(Path path) throws IOException {
        Path self = Path.of("/proc/self");
        return !Files.exists(self) || Files.getAttribute(path, "unix:uid").equals(Files.getAttribute(self, "unix:uid"));
    }
}
