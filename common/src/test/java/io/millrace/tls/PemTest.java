package io.millrace.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPrivateKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PemTest {
    private static KeyPair pair(String type, int bits) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(type);
        generator.initialize(bits);
        return generator.generateKeyPair();
    }

    private static String block(String type, byte[] content) {
        return "-----BEGIN " + type + "-----\n" + Base64.getMimeEncoder().encodeToString(content) + "\n-----END " + type
                + "-----\n";
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[] sec1(KeyPair pair, int bits) throws IOException {
        ASN1Encodable curve = PrivateKeyInfo.getInstance(pair.getPrivate().getEncoded())
                .getPrivateKeyAlgorithm()
                .getParameters();
        return new org.bouncycastle.asn1.sec.ECPrivateKey(bits, ((ECPrivateKey) pair.getPrivate()).getS(), null, curve)
                .getEncoded();
    }

    @Test
    void readsAnRsaKeyInPkcs1() throws Exception {
        KeyPair pair = pair("RSA", 2048);
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            writer.writeObject(pair.getPrivate());
        }
        assertThat(text.toString()).startsWith("-----BEGIN RSA PRIVATE KEY");
        assertThat(Pem.key(bytes(text.toString()))).isEqualTo(pair.getPrivate());
    }

    @ParameterizedTest
    @ValueSource(ints = {256, 384, 521})
    void readsAnEcKeyInSec1(int bits) throws Exception {
        KeyPair pair = pair("EC", bits);
        String file = block("EC PARAMETERS", new byte[10]) + block("EC PRIVATE KEY", sec1(pair, bits));
        ECPrivateKey read = (ECPrivateKey) Pem.key(bytes(file));
        assertThat(read.getS()).isEqualTo(((ECPrivateKey) pair.getPrivate()).getS());
        assertThat(read.getParams().getCurve().getField().getFieldSize()).isEqualTo(bits);
    }

    @Test
    void aTruncatedKeyGivesATypedError() throws Exception {
        byte[] key = sec1(pair("EC", 256), 256);
        for (int length = 0; length < key.length; length++) {
            for (String type : new String[] {"EC PRIVATE KEY", "RSA PRIVATE KEY"}) {
                byte[] file = bytes(block(type, Arrays.copyOf(key, length)));
                assertThatThrownBy(() -> Pem.key(file)).isInstanceOf(GeneralSecurityException.class);
            }
        }
    }

    @Test
    void saysThatAKeyIsEncrypted() {
        String traditional = block("RSA PRIVATE KEY", new byte[64])
                .replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-256-CBC,00\n\n");
        for (String file : new String[] {traditional, block("ENCRYPTED PRIVATE KEY", new byte[64])}) {
            assertThatThrownBy(() -> Pem.key(bytes(file))).hasMessageContaining("is encrypted");
        }
    }

    @Test
    void oneFileMayContainCertificateAndKey() throws Exception {
        KeyPair pair = pair("EC", 256);
        X500Name name = new X500Name("CN=broker");
        Date time = Date.from(Instant.EPOCH);
        X509Certificate certificate = new JcaX509CertificateConverter()
                .getCertificate(
                        new JcaX509v3CertificateBuilder(name, BigInteger.ONE, time, time, name, pair.getPublic())
                                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate())));
        String key = block("EC PRIVATE KEY", sec1(pair, 256));
        for (String file : new String[] {key + Pem.text(certificate), Pem.text(certificate) + key}) {
            assertThat(Identity.read(bytes(file), bytes(file)).chain()).containsExactly(certificate);
        }
        String marked = ("\uFEFF" + Pem.text(certificate) + "\uFEFF" + key).replaceAll("\\R", "\r\n");
        for (Charset charset : List.of(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE)) {
            byte[] file = marked.getBytes(charset);
            assertThat(Identity.read(file, file).chain()).containsExactly(certificate);
        }
        byte[] utf16 = (Pem.text(certificate) + key).getBytes(StandardCharsets.UTF_16LE);
        assertThatThrownBy(() -> Pem.certificates(utf16)).hasMessageContaining("Save it as UTF-8");
        assertThatThrownBy(() -> Pem.key(utf16)).hasMessageContaining("Save it as UTF-8");
        assertThat(Pem.certificates(certificate.getEncoded())).as("DER").containsExactly(certificate);
        assertThatThrownBy(() -> Pem.certificates(bytes(key))).hasMessageContaining("no PEM certificate");
    }
}
