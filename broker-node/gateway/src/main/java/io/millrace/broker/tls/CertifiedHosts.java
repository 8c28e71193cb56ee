package io.millrace.broker.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts for which a certificate is valid. Immutable.
 *
 * @param names the DNS names, in lower case
 */
record CertifiedHosts(Set<String> names, Set<String> addresses) {
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;

    static CertifiedHosts of(X509Certificate certificate) throws CertificateParsingException {
        return new CertifiedHosts(ofType(certificate, DNS_NAME), ofType(certificate, IP_ADDRESS));
    }

    private static Set<String> ofType(X509Certificate certificate, int type) throws CertificateParsingException {
        return Stream.ofNullable(certificate.getSubjectAlternativeNames())
                .flatMap(Collection::stream)
                .filter(name -> name.get(0).equals(type))
                .map(name -> String.valueOf(name.get(1)).toLowerCase(Locale.ROOT))
                .collect(Collectors.toUnmodifiableSet());
    }

    boolean isEmpty() {
        return names.isEmpty() && addresses.isEmpty();
    }

    /**
     * Whether a client that sent this server name may have connected to one of the hosts. Clients send none for an IP
     * address, and Java's send none for a name without a dot.
     */
    boolean matches(String serverName) {
        if (serverName.isEmpty()) {
            return !addresses.isEmpty() || names.stream().anyMatch(name -> !name.contains("."));
        }
        int dot = serverName.indexOf('.');
        return names.contains(serverName)
                || addresses.contains(serverName)
                || (dot > 0 && names.contains("*" + serverName.substring(dot)));
    }
}
