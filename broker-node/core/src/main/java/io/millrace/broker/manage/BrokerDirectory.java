package io.millrace.broker.manage;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.internal.v1.ConfigurationRequest;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.management.BrokerDetails;
import io.millrace.management.wire.BrokerWire;
import io.millrace.protocol.Faults;
import io.millrace.v1.DescribeBrokerResponse;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Describes the listeners and settings of any broker of the cluster. Thread safe. */
public final class BrokerDirectory {
    private final BrokerSurvey brokers;
    private volatile @Nullable BrokerDetails own;

    BrokerDirectory(BrokerSurvey brokers) {
        this.brokers = brokers;
        brokers.router()
                .handlers()
                .register(
                        PeerServiceGrpc.getConfigurationMethod(), (request, deadline) -> answer(request.getKeysList()));
    }

    /** Brokers request some values periodically, so that response omits everything else. */
    private DescribeBrokerResponse answer(List<String> keys) {
        if (keys.isEmpty()) {
            return BrokerWire.encode(own());
        }
        DescribeBrokerResponse.Builder response = DescribeBrokerResponse.newBuilder();
        own().settings().stream()
                .filter(setting -> keys.contains(setting.key()))
                .forEach(setting ->
                        response.addSettingsBuilder().setKey(setting.key()).setValue(setting.value()));
        return response.build();
    }

    /** Sets the details of this broker, once its ports are open. */
    public void publish(BrokerDetails details) {
        own = details;
    }

    private BrokerDetails own() {
        BrokerDetails details = own;
        if (details == null) {
            throw Faults.unavailable("", "The broker is starting. Try again.");
        }
        return details;
    }

    /** @param id empty: this broker */
    public BrokerDetails describe(Caller caller, OptionalInt id) {
        BrokerDetails found = id.isPresent() ? query(id.getAsInt()) : own();
        return caller.may(Operation.DESCRIBE_CONFIGS, Resource.CLUSTER)
                ? found
                : new BrokerDetails(
                        found.id(),
                        found.version(),
                        found.startedMillis(),
                        found.isSecured(),
                        found.listeners(),
                        List.of());
    }

    private BrokerDetails query(int id) {
        if (!brokers.router().members().contains(id)) {
            throw Faults.invalid(
                    "broker/" + id,
                    "The cluster has no broker " + id + ". Its brokers are "
                            + brokers.router().members() + ".");
        }
        brokers.checkReachable(id);
        return BrokerWire.decode(brokers.router()
                .callBroker(
                        id,
                        PeerServiceGrpc.getConfigurationMethod(),
                        ConfigurationRequest.getDefaultInstance(),
                        brokers.deadlineNanos()));
    }
}
