package io.millrace.tls;

import io.millrace.text.Encoding;
import io.millrace.text.UndecodableTextException;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes certificates and private keys in PEM. */
public final class Pem {
    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);
    private static final String KEY = "PRIVATE KEY";
    private static final List<String> KEY_TYPES = List.of("EC", "RSA");

    private Pem() {}

    /** Returns all certificates of a file, in its order; at least one. The file may also contain a key. */
    public static List<X509Certificate> certificates(byte[] file) throws CertificateException {
        String others = BLOCK.matcher(characters(file))
                .replaceAll(
                        block -> block.group(1).endsWith(KEY) || block.group(1).equals("EC PARAMETERS") ? "" : "$0");
        Collection<? extends java.security.cert.Certificate> found = others.isBlank()
                ? List.of()
                : CertificateFactory.getInstance("X.509")
                        .generateCertificates(new ByteArrayInputStream(others.getBytes(StandardCharsets.ISO_8859_1)));
        if (found.isEmpty()) {
            throw new CertificateException("no PEM certificate found");
        }
        return found.stream().map(X509Certificate.class::cast).toList();
    }

    /** Returns the first private key of a file: PKCS #8, PKCS #1 or SEC1, not encrypted, of type EC or RSA. */
    public static PrivateKey key(byte[] file) throws GeneralSecurityException {
        Matcher blocks = BLOCK.matcher(characters(file));
        while (blocks.find()) {
            if (blocks.group(1).endsWith(KEY)) {
                return key(pkcs8(blocks.group(1), blocks.group(2)));
            }
        }
        throw new InvalidKeySpecException("no PEM private key found");
    }

    /**
     * Without a byte order mark, each byte is one character: a certificate may be binary (DER), and the text around the
     * blocks is ignored. Concatenated files can have a mark before each block.
     */
    private static String characters(byte[] file) throws CertificateException {
        Encoding encoding = Encoding.of(file, StandardCharsets.ISO_8859_1);
        String text = new String(file, encoding.charset());
        if (text.contains("-\0-\0-\0-\0-\0B\0")) {
            throw new CertificateException(
                    UndecodableTextException.zeroBytes("the PEM file").getMessage());
        }
        return text.replace("\uFEFF", "").replace("\u00ef\u00bb\u00bf-----", "-----");
    }

    private static PKCS8EncodedKeySpec pkcs8(String type, String content) throws InvalidKeySpecException {
        if (type.startsWith("ENCRYPTED") || content.contains("Proc-Type:")) {
            throw new InvalidKeySpecException(
                    "the private key is encrypted. Decrypt it with: openssl pkcs8 -topk8 -nocrypt -in OLD"
                            + " -out NEW");
        }
        try {
            byte[] key = Base64.getMimeDecoder().decode(content);
            return new PKCS8EncodedKeySpec(
                    switch (type) {
                        case KEY -> key;
                        case "RSA " + KEY -> Pkcs8.ofPkcs1(key);
                        case "EC " + KEY -> Pkcs8.ofSec1(key);
                        default ->
                            throw new InvalidKeySpecException(
                                    "unsupported PEM type '" + type + "'; expected an EC or RSA private key");
                    });
        } catch (IllegalArgumentException e) {
            throw new InvalidKeySpecException("the private key is malformed", e);
        }
    }

    private static PrivateKey key(PKCS8EncodedKeySpec spec) throws GeneralSecurityException {
        InvalidKeySpecException neither =
                new InvalidKeySpecException("the private key is neither an EC nor an RSA key");
        for (String type : KEY_TYPES) {
            try {
                return KeyFactory.getInstance(type).generatePrivate(spec);
            } catch (InvalidKeySpecException e) {
                neither.addSuppressed(e);
            }
        }
        throw neither;
    }

    public static String text(X509Certificate certificate) throws CertificateException {
        return text("CERTIFICATE", certificate.getEncoded());
    }

    public static String text(PrivateKey key) {
        return text(KEY, key.getEncoded());
    }

    private static String text(String type, byte[] content) {
        return "-----BEGIN " + type + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content) + "\n-----END " + type
                + "-----\n";
    }
}
