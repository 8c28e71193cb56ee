package io.millrace.objects.s3;

import io.millrace.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/** Adds private certificate authorities to those of the JVM, which the login at a public service still needs. */
final class Authorities {
    private Authorities() {}

    /** Throws {@link IllegalArgumentException} unless the file contains PEM certificates. */
    static TrustManager[] including(Path file) {
        try {
            List<X509Certificate> trusted = new ArrayList<>(Pem.certificates(Files.readAllBytes(file)));
            for (TrustManager manager : managers(null)) {
                if (manager instanceof X509TrustManager defaults) {
                    trusted.addAll(List.of(defaults.getAcceptedIssuers()));
                }
            }
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (X509Certificate certificate : trusted) {
                store.setCertificateEntry("authority-" + store.size(), certificate);
            }
            return managers(store);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    "Cannot read certificates from " + file + " (" + e + "). Set object-store.authorities to a PEM"
                            + " file that the broker's user can read",
                    e);
        }
    }

    private static TrustManager[] managers(@Nullable KeyStore store) throws GeneralSecurityException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }
}
