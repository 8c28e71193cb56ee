package io.millrace.broker.member;

import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ContactHost;
import io.millrace.broker.config.Security;
import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.tls.OwnCertificate;
import java.time.Instant;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the level of security of a starting broker, and stores it in the data directory. The level follows from the
 * setting, the directory, and the levels of the seeds. Used by the thread that starts the broker.
 */
public record SecurityChoice(BrokerConfig config, DataDirectory directory) {
    private static final Logger LOG = LoggerFactory.getLogger(SecurityChoice.class);

    /**
     * Returns the level before any other broker is asked. A secured standalone broker creates its certificate if that is
     * missing.
     */
    public SecurityLevel initial(Instant now) {
        Security setting = config.tls().security();
        SecurityLevel known = directory.security();
        if (!config.peers().isStandalone()) {
            Formation formation = directory.formation();
            return setting.member(formation == null ? SecurityLevel.OPEN : formation.security(), known);
        }
        SecurityLevel level = setting.standalone(known, !directory.hadShards(), ContactHost.isLocal(config));
        if (level != SecurityLevel.OPEN) {
            if (known != level) {
                directory.secure(level);
            }
            OwnCertificate.createIfMissing(config, now);
        }
        return level;
    }

    /**
     * Returns the level of a member that starts again. Its directory may be a backup from before the cluster was secured.
     * So without a setting it takes the highest level of the seeds. Blocks, and fails, as {@link Seeds#level} does.
     */
    SecurityLevel afterAsking(SecurityLevel initial, Seeds seeds, boolean isCertified) {
        if (config.tls().security() != Security.AUTO || initial == SecurityLevel.ALL) {
            return initial;
        }
        Formation formation = Objects.requireNonNull(directory.formation());
        SecurityLevel others = seeds.level(config.peers().seeds(), formation.clusterId(), isCertified);
        // A broker without a certificate cannot be secured. Secured seeds refuse its question.
        if (initial.includes(others) || !isCertified) {
            return initial;
        }
        LOG.warn(
                "The cluster was secured after this data directory was last used, so this broker is now secured"
                        + " too. Set security to {} in its configuration.",
                others == SecurityLevel.ALL ? "on" : "brokers");
        return others;
    }

    /**
     * Stores a member's level if it has changed, so that the broker does not open when the setting is lost. Called after
     * the certificate was accepted: a start that fails for lack of one changes nothing.
     */
    void store(SecurityLevel level) {
        SecurityLevel joinedWith = Objects.requireNonNull(directory.formation()).security();
        if (level != Objects.requireNonNullElse(directory.security(), joinedWith)) {
            directory.secure(level);
        }
    }
}
