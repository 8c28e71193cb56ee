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

/**
 * Chooses the level of security of a starting broker, and stores it in the data directory. The level follows from the
 * setting and the directory. Used by the thread that starts the broker.
 */
public record SecurityChoice(BrokerConfig config, DataDirectory directory) {
    /**
     * Returns the level before any other broker is asked. A secured standalone broker creates its certificate if that is
     * missing.
     *
     * @throws io.millrace.broker.config.ConfigException as {@link Security#checkChosen}
     */
    public SecurityLevel initial(Instant now) {
        Security setting = config.tls().security();
        SecurityLevel known = directory.security();
        boolean isLocal = ContactHost.isLocal(config);
        if (!config.peers().isStandalone()) {
            Formation formation = directory.formation();
            SecurityLevel level = setting.member(formation == null ? SecurityLevel.OPEN : formation.security(), known);
            // An empty broker learns its level when it forms or joins a cluster.
            if (formation != null || directory.isStandalone()) {
                setting.checkChosen(level, isLocal);
            }
            return level;
        }
        SecurityLevel level = setting.standalone(known, !directory.hadShards(), isLocal);
        setting.checkChosen(level, isLocal);
        if (level != SecurityLevel.OPEN) {
            if (known != level) {
                directory.secure(level);
            }
            OwnCertificate.createIfMissing(config, now);
        }
        return level;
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
