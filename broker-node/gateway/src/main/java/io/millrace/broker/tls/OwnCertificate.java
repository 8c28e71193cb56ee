package io.millrace.broker.tls;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.common.Directories;
import io.millrace.error.ErrorCode;
import io.millrace.output.AtomicFile;
import io.millrace.protocol.Faults;
import io.millrace.tls.Authority;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the certificate of a standalone broker, in {@code tls} of its data directory. An authority is created for this
 * one signature. Its key is never written, so no backup contains it.
 */
public final class OwnCertificate {
    private static final Logger LOG = LoggerFactory.getLogger(OwnCertificate.class);
    private static final Duration VALIDITY = Duration.ofDays(3650);
    private static final String FOLDER = "tls";

    private OwnCertificate() {}

    /** Creates the files, unless there is a certificate or a folder for it. @throws FaultException DIRECTORY_NOT_WRITABLE */
    public static void createIfMissing(BrokerConfig config, Instant now) {
        Path folder = config.dataDirectory().resolve(FOLDER);
        if (TlsFiles.of(config) != null || Files.exists(folder)) {
            return;
        }
        try {
            create(folder, config.cluster().brokerId(), hosts(config), now);
            LOG.info("Created a certificate for this broker in {}, valid for ten years", folder);
        } catch (IOException | GeneralSecurityException e) {
            throw Faults.failed(
                    ErrorCode.DIRECTORY_NOT_WRITABLE,
                    folder.toString(),
                    "Cannot create the broker's certificate: " + e,
                    e);
        }
    }

    private static Set<String> hosts(BrokerConfig config) {
        Set<String> hosts = new LinkedHashSet<>(Authority.COMMON_HOSTS);
        hosts.add(config.listen().reachedAt());
        return hosts;
    }

    private static void create(Path folder, int broker, Set<String> hosts, Instant now)
            throws IOException, GeneralSecurityException {
        SecureRandom random = new SecureRandom();
        Authority authority = Authority.create(now, VALIDITY, random);
        Identity identity = authority.broker(broker, hosts, now, VALIDITY, random);
        Path half = folder.resolveSibling(FOLDER + ".new");
        Directories.delete(half);
        Files.createDirectories(half);
        AtomicFile.replaceSecret(half.resolve("broker.key"), Pem.text(identity.key()));
        AtomicFile.replace(half.resolve("broker.pem"), Pem.text(identity.certificate()));
        AtomicFile.replace(half.resolve("ca.pem"), Pem.text(authority.identity().certificate()));
        AtomicFile.rename(half, folder); // all files or none
    }
}
