package io.millrace.broker.tls;

import io.millrace.tls.Authority;
import io.millrace.tls.Identity;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.interfaces.ECPrivateKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.io.pem.PemObject;

/** A Secret of cert-manager as Kubernetes mounts it: its files are links through one link, which is replaced. */
record SecretVolume(Path folder) {
    private static final SecureRandom RANDOM = new SecureRandom();

    /** A root CA, and an intermediate one that signs. */
    record Issuer(Identity root, Identity intermediate) {
        static Issuer create() throws Exception {
            Identity root = Authority.create(Instant.now(), Duration.ofDays(900), RANDOM)
                    .identity();
            return new Issuer(
                    root,
                    sign(
                            root,
                            "CN=intermediate",
                            "EC",
                            400,
                            Extension.create(Extension.basicConstraints, true, new BasicConstraints(true))));
        }

        /** Issues a certificate without a subject, for host names, IP addresses and URIs. */
        Identity issue(String keyType, int days, String... names) throws Exception {
            GeneralNames all =
                    new GeneralNames(Stream.of(names).map(SecretVolume::name).toArray(GeneralName[]::new));
            return sign(intermediate, "", keyType, days, Extension.create(Extension.subjectAlternativeName, true, all));
        }
    }

    private static GeneralName name(String text) {
        int host = text.matches("[0-9.]+") ? GeneralName.iPAddress : GeneralName.dNSName;
        return new GeneralName(text.contains(":") ? GeneralName.uniformResourceIdentifier : host, text);
    }

    private static Identity sign(Identity signer, String subject, String keyType, int days, Extension extension)
            throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(keyType);
        // These are cert-manager's sizes. An RSA key of Java's default size takes seconds to generate.
        generator.initialize(keyType.equals("RSA") ? 2048 : 256);
        KeyPair keys = generator.generateKeyPair();
        Instant now = Instant.now();
        X509CertificateHolder signed = new JcaX509v3CertificateBuilder(
                        signer.certificate(),
                        new BigInteger(100, RANDOM),
                        Date.from(now.minus(Duration.ofDays(2))),
                        Date.from(now.plus(Duration.ofDays(days))),
                        new X500Principal(subject),
                        keys.getPublic())
                .addExtension(extension)
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer.key()));
        return new Identity(
                List.of(new JcaX509CertificateConverter().getCertificate(signed), signer.certificate()),
                keys.getPrivate());
    }

    Path file(String name) {
        return folder.resolve(name);
    }

    void write(Identity identity, Issuer... trusted) throws Exception {
        Path version = Files.createTempDirectory(Files.createDirectories(folder), "..");
        Map<String, List<?>> files = Map.of(
                "tls.crt",
                identity.chain(),
                "tls.key",
                List.of(encoded(identity.key())),
                "ca.crt",
                Stream.of(trusted).map(issuer -> issuer.root().certificate()).toList());
        for (Map.Entry<String, List<?>> entry : files.entrySet()) {
            String name = entry.getKey();
            try (JcaPEMWriter pem = new JcaPEMWriter(Files.newBufferedWriter(version.resolve(name)))) {
                for (Object block : entry.getValue()) {
                    pem.writeObject(block);
                }
            }
            Files.setPosixFilePermissions(version.resolve(name), PosixFilePermissions.fromString("r--r-----"));
            if (!Files.isSymbolicLink(file(name))) {
                Files.createSymbolicLink(file(name), Path.of("..data", name));
            }
        }
        Files.move(
                Files.createSymbolicLink(file("..data_tmp"), version.getFileName()),
                file("..data"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    /** Returns the key in cert-manager's default encoding, which is PKCS #1 for RSA and SEC1 for EC. */
    private static PemObject encoded(PrivateKey key) throws IOException {
        PrivateKeyInfo info = PrivateKeyInfo.getInstance(key.getEncoded());
        ASN1Encodable content = key instanceof ECPrivateKey ec
                ? new org.bouncycastle.asn1.sec.ECPrivateKey(
                        ec.getParams().getOrder().bitLength(),
                        ec.getS(),
                        null,
                        info.getPrivateKeyAlgorithm().getParameters())
                : info.parsePrivateKey();
        return new PemObject(
                key.getAlgorithm() + " PRIVATE KEY", content.toASN1Primitive().getEncoded());
    }
}
