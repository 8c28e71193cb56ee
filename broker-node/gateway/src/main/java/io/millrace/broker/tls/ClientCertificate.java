package io.millrace.broker.tls;

import io.millrace.broker.access.CertificateName;
import io.millrace.tls.BrokerUri;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The certificate that a client has shown. TLS has checked its issuer. That of a user may have expired. Immutable.
 *
 * @param broker id of the broker whose certificate it is, or {@link #SELF}; {@link BrokerUri#NONE}: no broker's
 * @param user the common name; empty: the certificate is not that of a user
 * @param subject the distinguished name of a user's certificate, in the form of RFC 2253
 * @param beginMillis the time from which it is valid
 */
public record ClientCertificate(int broker, String user, String subject, long beginMillis, long endMillis) {
    /** This broker has connected to itself, for its console. */
    public static final int SELF = -1;

    /** The client has shown no certificate. */
    public static final ClientCertificate NONE = new ClientCertificate(BrokerUri.NONE, "", "", 0, 0);

    /**
     * Returns the certificate with which a connection began.
     *
     * @param session null: the connection has no TLS
     */
    public static ClientCertificate of(@Nullable SSLSession session) {
        if (session == null) {
            return NONE;
        }
        Certificate shown;
        try {
            shown = session.getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException e) {
            return NONE; // most clients have none
        }
        Certificate[] own = session.getLocalCertificates();
        if (own != null && own.length > 0 && own[0].equals(shown)) {
            return new ClientCertificate(SELF, "", "", 0, 0);
        }
        return shown instanceof X509Certificate certificate
                ? new ClientCertificate(
                        BrokerUri.broker(certificate),
                        BrokerUri.isPresent(certificate) ? "" : commonName(certificate),
                        certificate.getSubjectX500Principal().getName(),
                        certificate.getNotBefore().toInstant().toEpochMilli(),
                        certificate.getNotAfter().toInstant().toEpochMilli())
                : NONE;
    }

    private static String commonName(X509Certificate certificate) {
        CertificateName name = CertificateName.of(certificate.getSubjectX500Principal());
        return name == null ? "" : name.user();
    }
}
