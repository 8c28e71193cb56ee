package io.millrace.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The name that makes a certificate that of a broker: the URI {@code millrace:broker:2} among its alternative names. */
public final class BrokerUri {
    /** No broker's id. */
    public static final int NONE = 0;

    private static final String PREFIX = "millrace:broker:";
    private static final Pattern FORM = Pattern.compile(PREFIX + "([1-9][0-9]{0,9})");
    private static final int URI_TYPE = 6; // of a GeneralName, RFC 5280

    private BrokerUri() {}

    public static String of(int broker) {
        return PREFIX + broker;
    }

    /** Returns whether a certificate names a broker in any way, so that it cannot be that of a user. */
    public static boolean isPresent(X509Certificate certificate) {
        try {
            return names(certificate).stream()
                    .anyMatch(name -> String.valueOf(name.get(1)).startsWith(PREFIX));
        } catch (CertificateParsingException e) {
            return true; // it may name one
        }
    }

    private static Collection<List<?>> names(X509Certificate certificate) throws CertificateParsingException {
        Collection<List<?>> names = certificate.getSubjectAlternativeNames();
        return names == null ? List.of() : names;
    }

    /** Returns the broker that a certificate names; {@link #NONE}: it names none, or several. */
    public static int broker(X509Certificate certificate) {
        Collection<List<?>> names;
        try {
            names = names(certificate);
        } catch (CertificateParsingException e) {
            return NONE;
        }
        int found = NONE;
        for (List<?> name : names) {
            Matcher uri = FORM.matcher(String.valueOf(name.get(1)));
            if (name.get(0).equals(URI_TYPE) && uri.matches()) {
                long id = Long.parseLong(uri.group(1));
                if (found != NONE || id > Integer.MAX_VALUE) {
                    return NONE;
                }
                found = (int) id;
            }
        }
        return found;
    }
}
