package io.millrace.broker.cluster;

import java.util.Collection;
import java.util.stream.Collectors;

/** Tells how brokers get their certificates. Pure. */
public final class CertificateAdvice {
    private CertificateAdvice() {}

    /** Returns the commands that create and distribute the certificates of these brokers. */
    public static String of(Collection<Peer> brokers) {
        String hosts = brokers.stream()
                .map(broker -> broker.broker() + "=" + broker.host())
                .collect(Collectors.joining(","));
        return "\n  millrace cert create --brokers " + hosts + " --out certs\n"
                + brokers.stream()
                        .map(broker -> "  copy certs/" + broker.broker() + "/* to " + broker.host()
                                + ", into the tls directory next to millrace.yaml (/etc/millrace/tls) or in the data"
                                + " directory\n")
                        .collect(Collectors.joining());
    }
}
