package io.millrace.broker.member;

import io.millrace.broker.cluster.CertificateAdvice;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ContactHost;
import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The data directory and the certificate of a broker that is {@link Joining}. Used by the thread that starts the broker. */
record JoiningStorage(Peer self, BrokerConfig config, DataDirectory directory, BrokerTls tls)
        implements Joining.Storage {
    private static final Logger LOG = LoggerFactory.getLogger(JoiningStorage.class);

    @Override
    public @Nullable Formation formation() {
        return directory.formation();
    }

    @Override
    public UUID newClusterId() {
        return directory.identity().clusterId();
    }

    @Override
    public boolean hasInitMarker() {
        return directory.hasInitMarker();
    }

    @Override
    public void join(Formation agreed) {
        SecurityLevel level = config.tls().security().member(agreed.security());
        config.tls().security().checkChosen(level, ContactHost.isLocal(config));
        if (level != SecurityLevel.OPEN && !tls.peers().isOn()) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG,
                    "tls.certificate",
                    "The cluster is secured, but this broker has no certificate. Create one on the machine that has"
                            + " the cluster's ca.key, then restart the broker:"
                            + CertificateAdvice.of(List.of(self)));
        }
        tls.require(level);
        directory.join(agreed);
        LOG.info(
                "Broker {} is {} cluster {}",
                self.broker(),
                agreed.contains(self) ? "a founding member of" : "joining",
                agreed.clusterId());
    }

    @Override
    public SecurityLevel secure() {
        new SecurityChoice(config, directory).store(tls.level());
        return tls.level();
    }
}
