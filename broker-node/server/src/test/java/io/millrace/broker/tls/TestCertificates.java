package io.millrace.broker.tls;

import io.millrace.tls.Authority;
import io.millrace.tls.Identity;
import io.millrace.tls.Pem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** An authority of a test, and the files that it gives to brokers and clients. */
public final class TestCertificates {
    private static final Duration DAY = Duration.ofDays(1);

    private final SecureRandom random = new SecureRandom();
    private final Authority authority;

    public TestCertificates() {
        try {
            authority = Authority.create(Instant.now(), DAY, random);
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    /** Writes the files of a broker on this machine into a folder, where the broker finds them. */
    public TestCertificates broker(Path folder, int id) {
        return broker(folder, id, DAY);
    }

    TestCertificates broker(Path folder, int id, Duration validity) {
        write(folder, identity(id, Instant.now(), validity));
        return this;
    }

    /** As {@link #broker(Path, int)}, with a certificate that was created at this time. Returns it. */
    public Identity broker(Path folder, int id, Instant created) {
        Identity identity = identity(id, created, DAY);
        write(folder, identity);
        return identity;
    }

    private Identity identity(int broker, Instant created, Duration validity) {
        try {
            return authority.broker(broker, List.of("localhost", "127.0.0.1"), created, validity, random);
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns another certificate for the key of a broker, which ends at this time. */
    X509Certificate sameKey(X509Certificate earlier, Instant end) throws Exception {
        X509CertificateHolder known = new X509CertificateHolder(earlier.getEncoded());
        X509v3CertificateBuilder next = new X509v3CertificateBuilder(
                known.getIssuer(),
                known.getSerialNumber().add(BigInteger.ONE),
                known.getNotBefore(),
                Date.from(end),
                known.getSubject(),
                known.getSubjectPublicKeyInfo());
        for (ASN1ObjectIdentifier extension : known.getExtensions().getExtensionOIDs()) {
            next.addExtension(known.getExtension(extension));
        }
        return new JcaX509CertificateConverter()
                .getCertificate(next.build(new JcaContentSignerBuilder("SHA256withECDSA")
                        .build(authority.identity().key())));
    }

    /** Returns a certificate of a user that is valid from one hour before this time. */
    public Identity user(String name, Instant created) {
        try {
            return authority.user(name, created, DAY, random);
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    /** Returns a certificate of broker 2, which has this host name, too. */
    public Identity broker(String host) {
        try {
            return authority.broker(2, List.of(host), Instant.now(), DAY, random);
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    private void write(Path folder, Identity identity) {
        try {
            Files.createDirectories(folder);
            Path key = folder.resolve("broker.key");
            Files.deleteIfExists(key);
            Files.createFile(key, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            Files.writeString(key, Pem.text(identity.key()));
            Files.writeString(folder.resolve("broker.pem"), Pem.text(identity.certificate()));
            Files.writeString(folder.resolve("ca.pem"), text());
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the certificate of the authority in PEM. */
    public String text() throws GeneralSecurityException {
        return Pem.text(authority.identity().certificate());
    }
}
