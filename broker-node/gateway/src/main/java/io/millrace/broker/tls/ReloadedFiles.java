package io.millrace.broker.tls;

import io.millrace.broker.periodic.FailureCauses;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The files of one certificate, and the version of them that is in use. The caller synchronizes. */
final class ReloadedFiles {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerTls.class);

    private final TlsFiles files;
    private final FailureCauses failures = new FailureCauses();
    private @Nullable Version used;

    private record Version(TlsFiles.Content content, Instant end) {}

    /** Puts a version of the files into use. */
    interface Installer {
        /** Returns the time until which the version is valid. */
        Instant install(TlsFiles.Content content) throws GeneralSecurityException;
    }

    ReloadedFiles(TlsFiles files) {
        this.files = files;
    }

    TlsFiles files() {
        return files;
    }

    TlsFiles.Content content() {
        return Objects.requireNonNull(used).content();
    }

    /** Installs the first version. Faults: INVALID_CONFIG. */
    void load(String setting, Installer installer) {
        try {
            TlsFiles.Content content = files.read();
            used = new Version(content, installer.install(content));
        } catch (IOException | GeneralSecurityException e) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG,
                    setting,
                    "cannot use the certificate " + files.certificate() + ": " + reason(e));
        }
    }

    /** Installs the files if they have changed. Each cause of a failure is logged once. */
    void reload(Installer installer) {
        try {
            TlsFiles.Content content = files.read();
            if (!content.equals(content())) {
                used = new Version(content, installer.install(content));
                LOG.info(
                        "Reloaded the certificate for new connections; it is valid until {} ({})",
                        used.end(),
                        files.certificate());
            }
            failures.succeeded();
        } catch (IOException | GeneralSecurityException e) {
            String why = reason(e);
            if (failures.failed(why)) {
                LOG.warn(
                        "Failed to reload the certificate {}: {}. The previous certificate remains in use; it is valid until {}.",
                        files.certificate(),
                        why,
                        Objects.requireNonNull(used).end());
            }
        }
    }

    private static String reason(Exception e) {
        if (e instanceof CertificateExpiredException) {
            return "it has expired (" + e.getMessage() + ")";
        }
        if (e instanceof CertificateNotYetValidException) {
            return "it is not valid yet (" + e.getMessage() + ")";
        }
        if (e instanceof AccessDeniedException denied) {
            return "the broker's user has no permission to read " + denied.getFile();
        }
        return e instanceof NoSuchFileException missing
                ? missing.getFile() + " does not exist"
                : String.valueOf(e.getMessage());
    }
}
