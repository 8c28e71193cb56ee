package io.millrace.broker.frontend;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.Setting;
import io.millrace.broker.core.Core;

/** Starts a front-end. Found by {@link java.util.ServiceLoader}. */
public interface FrontEndFactory {
    /** Whether the configuration enables the front-end. */
    boolean isWanted(BrokerConfig config);

    /** Returns the setting with the front-end's port. */
    Setting<Integer> port();

    /**
     * Starts the front-end, which listens once this returns.
     *
     * @throws io.millrace.error.FaultException PORT_IN_USE
     */
    FrontEnd start(BrokerConfig config, Core core, FrontEndContext around);
}
