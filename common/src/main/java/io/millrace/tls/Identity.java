package io.millrace.tls;

import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * A certificate with its private key. Immutable.
 *
 * @param chain the certificate, and those that connect it to an authority
 */
public record Identity(List<X509Certificate> chain, PrivateKey key) {
    public Identity {
        chain = List.copyOf(chain);
    }

    /**
     * Reads the contents of two files in PEM.
     *
     * @throws GeneralSecurityException if one cannot be read, or the key is not that of the certificate
     */
    public static Identity read(byte[] certificates, byte[] key) throws GeneralSecurityException {
        Identity identity = new Identity(Pem.certificates(certificates), Pem.key(key));
        if (!identity.fits()) {
            throw new InvalidKeyException("the private key does not match the certificate");
        }
        return identity;
    }

    public X509Certificate certificate() {
        return chain.get(0);
    }

    private boolean fits() throws GeneralSecurityException {
        if (!certificate().getPublicKey().getAlgorithm().equals(key.getAlgorithm())) {
            return false;
        }
        String algorithm = key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA";
        byte[] text = {1, 2, 3};
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(key);
        signature.update(text);
        byte[] signed = signature.sign();
        signature.initVerify(certificate().getPublicKey());
        signature.update(text);
        return signature.verify(signed);
    }

    /** Omits the key. */
    @Override
    public String toString() {
        return "certificate of " + certificate().getSubjectX500Principal();
    }
}
