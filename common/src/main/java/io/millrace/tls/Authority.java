package io.millrace.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.SecureRandom;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A certificate authority of one cluster. It issues the certificates of brokers and clients. Immutable. This is the only
 * class that uses Bouncy Castle.
 */
public record Authority(Identity identity) {
    /** Names in each broker's certificate: a client that arrives by another one asks for {@code millrace}. */
    public static final List<String> COMMON_HOSTS = List.of("localhost", "127.0.0.1", "::1", "millrace");

    /** Certificates are valid from this time before their creation, because clocks differ. */
    private static final Duration CLOCK_DIFFERENCE = Duration.ofHours(1);

    private static final String SIGNATURE = "SHA256withECDSA";
    private static final Pattern ADDRESS = Pattern.compile("[0-9.]+|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*");

    /** Creates an authority with a new key and a unique name. */
    public static Authority create(Instant now, Duration validity, SecureRandom random)
            throws GeneralSecurityException {
        KeyPair keys = keys(random);
        BigInteger serial = serial(random);
        X500Name name = name("Millrace CA " + serial.toString(16).substring(0, 8));
        try {
            X509v3CertificateBuilder builder = builder(name, serial, now, validity, name, keys);
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(true));
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
            return new Authority(signed(builder, keys, keys));
        } catch (IOException | OperatorCreationException e) {
            throw new GeneralSecurityException("cannot create the CA certificate", e);
        }
    }

    /**
     * Issues the certificate of a broker, for both sides of a connection.
     *
     * @param hosts names and addresses at which others reach it
     */
    public Identity broker(int id, Collection<String> hosts, Instant now, Duration validity, SecureRandom random)
            throws GeneralSecurityException {
        List<GeneralName> names = new java.util.ArrayList<>(
                List.of(new GeneralName(GeneralName.uniformResourceIdentifier, BrokerUri.of(id))));
        hosts.stream().map(Authority::host).forEach(names::add);
        return issue("broker " + id, names, now, validity, random);
    }

    /** Issues the certificate of a user: its common name is the user's name. */
    public Identity user(String name, Instant now, Duration validity, SecureRandom random)
            throws GeneralSecurityException {
        return issue(name, List.of(), now, validity, random);
    }

    private Identity issue(
            String commonName, List<GeneralName> names, Instant now, Duration validity, SecureRandom random)
            throws GeneralSecurityException {
        KeyPair keys = keys(random);
        Instant end = now.plus(validity);
        Instant last = identity.certificate().getNotAfter().toInstant();
        Duration limited = end.isAfter(last) ? Duration.between(now, last) : validity;
        try {
            X500Name issuer = X500Name.getInstance(
                    identity.certificate().getSubjectX500Principal().getEncoded());
            X509v3CertificateBuilder builder = builder(issuer, serial(random), now, limited, name(commonName), keys);
            builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
            builder.addExtension(
                    Extension.extendedKeyUsage,
                    false,
                    new ExtendedKeyUsage(
                            names.isEmpty()
                                    ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
                                    : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                                    }));
            builder.addExtension(
                    Extension.authorityKeyIdentifier,
                    false,
                    new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(identity.certificate()));
            if (!names.isEmpty()) {
                builder.addExtension(
                        Extension.subjectAlternativeName, false, new GeneralNames(names.toArray(GeneralName[]::new)));
            }
            return signed(builder, keys, new KeyPair(identity.certificate().getPublicKey(), identity.key()));
        } catch (IOException | OperatorCreationException e) {
            throw new GeneralSecurityException("the certificate for " + commonName + " cannot be created", e);
        }
    }

    private static X509v3CertificateBuilder builder(
            X500Name issuer, BigInteger serial, Instant now, Duration validity, X500Name subject, KeyPair keys)
            throws IOException, GeneralSecurityException {
        X509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                issuer,
                serial,
                Date.from(now.minus(CLOCK_DIFFERENCE)),
                Date.from(now.plus(validity)),
                subject,
                keys.getPublic());
        builder.addExtension(
                Extension.subjectKeyIdentifier,
                false,
                new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()));
        return builder;
    }

    private static Identity signed(X509v3CertificateBuilder builder, KeyPair keys, KeyPair signer)
            throws GeneralSecurityException, OperatorCreationException {
        String algorithm = signer.getPrivate().getAlgorithm().equals("EC") ? SIGNATURE : "SHA256withRSA";
        return new Identity(
                List.of(new JcaX509CertificateConverter()
                        .getCertificate(
                                builder.build(new JcaContentSignerBuilder(algorithm).build(signer.getPrivate())))),
                keys.getPrivate());
    }

    private static KeyPair keys(SecureRandom random) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), random);
        return generator.generateKeyPair();
    }

    private static BigInteger serial(SecureRandom random) {
        return new BigInteger(126, random).setBit(126); // positive, and 16 bytes at most
    }

    private static X500Name name(String commonName) {
        return new X500NameBuilder(BCStyle.INSTANCE)
                .addRDN(BCStyle.CN, commonName)
                .build();
    }

    private static GeneralName host(String host) {
        return new GeneralName(ADDRESS.matcher(host).matches() ? GeneralName.iPAddress : GeneralName.dNSName, host);
    }
}
