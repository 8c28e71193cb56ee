package io.millrace.broker.tls;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The files with a broker's certificate, its key, and the authorities. Immutable.
 *
 * @param authorities null: there is no such file
 * @param clientAuthorities null: no user has a certificate
 */
record TlsFiles(
        Path certificate,
        Path key,
        @Nullable Path authorities,
        @Nullable Path clientAuthorities) {
    /** The contents of the files at one time. Two are equal if no byte has changed. */
    record Content(ByteBuffer certificate, ByteBuffer key, ByteBuffer authorities, ByteBuffer clientAuthorities) {
        Identity identity() throws GeneralSecurityException {
            return Identity.read(bytes(certificate), bytes(key));
        }

        /** Returns the authorities; empty: there are none. */
        List<X509Certificate> trusted() throws GeneralSecurityException {
            return certificates(authorities);
        }

        /** Returns the authorities for certificates of users; empty: there are none. */
        List<X509Certificate> trustedForUsers() throws GeneralSecurityException {
            return certificates(clientAuthorities);
        }

        private static List<X509Certificate> certificates(ByteBuffer file) throws GeneralSecurityException {
            return file.hasRemaining() ? Pem.certificates(bytes(file)) : List.of();
        }

        private static byte[] bytes(ByteBuffer content) {
            byte[] bytes = new byte[content.remaining()];
            content.duplicate().get(bytes);
            return bytes;
        }

        /** Omits the key. */
        @Override
        public String toString() {
            return "certificate of " + certificate.remaining() + " bytes";
        }
    }

    /** Returns the files that the configuration names; null: there is no certificate. */
    static @Nullable TlsFiles of(BrokerConfig config) {
        Path certificate = find(config, config.tls().certificate());
        if (!Files.exists(certificate)) {
            return null;
        }
        Path authorities = find(config, config.tls().authorities());
        return new TlsFiles(
                certificate,
                find(config, config.tls().key()),
                Files.exists(authorities) ? authorities : null,
                config.tls().clientAuthorities().isEmpty()
                        ? null
                        : find(config, config.tls().clientAuthorities()));
    }

    /** Returns the files of the public certificate, or null if none is configured. */
    static @Nullable TlsFiles ofPublic(BrokerConfig config) {
        BrokerConfig.Tls tls = config.tls();
        return tls.publicCertificate().isEmpty()
                ? null
                : new TlsFiles(find(config, tls.publicCertificate()), find(config, tls.publicKey()), null, null);
    }

    private static Path find(BrokerConfig config, String file) {
        Path folder = config.tls().folder();
        Path beside = folder == null ? null : folder.resolve(file);
        return beside != null && Files.exists(beside)
                ? beside
                : config.dataDirectory().resolve(file);
    }

    /**
     * Reads one version of the files. Kubernetes replaces all files of a Secret at once, which may be between two of them.
     *
     * @throws IOException if a file cannot be read, or if others can read the key
     */
    Content read() throws IOException {
        Content first = readEach();
        return first.equals(readEach()) ? first : readEach();
    }

    private Content readEach() throws IOException {
        PosixFileAttributeView view = Files.getFileAttributeView(key, PosixFileAttributeView.class);
        if (view != null && view.readAttributes().permissions().contains(PosixFilePermission.OTHERS_READ)) {
            throw new IOException(key + " is readable by all users of this machine. Run: chmod o-rwx " + key
                    + " (for a Secret of Kubernetes, set defaultMode: 0440)");
        }
        return new Content(
                ByteBuffer.wrap(Files.readAllBytes(certificate)),
                ByteBuffer.wrap(Files.readAllBytes(key)),
                read(authorities),
                read(clientAuthorities));
    }

    private static ByteBuffer read(@Nullable Path file) throws IOException {
        return ByteBuffer.wrap(file == null ? new byte[0] : Files.readAllBytes(file));
    }
}
