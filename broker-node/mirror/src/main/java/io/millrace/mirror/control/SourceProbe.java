package io.millrace.mirror.control;

import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.ProbeSourceRequest;
import io.millrace.internal.v1.ProbeSourceResponse;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceFiles;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Has every reachable broker connect to a source, since any of them may have to copy from it. Thread safe; blocks. */
public final class SourceProbe {
    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    private final LinkServices services;

    public SourceProbe(LinkServices services) {
        this.services = services;
        services.commands()
                .router()
                .handlers()
                .register(PeerServiceGrpc.getProbeSourceMethod(), (request, deadline) -> handle(request));
    }

    private ProbeSourceResponse handle(ProbeSourceRequest request) {
        try (MirrorSource source = services.open(request.getLink(), request.getSource())) {
            return ProbeSourceResponse.newBuilder()
                    .setClusterId(source.cluster().id())
                    .build();
        }
    }

    /** Returns the id of the cluster that all brokers find. Faults: INVALID_REQUEST, INVALID_CONFIG, SOURCE_UNAVAILABLE. */
    public String clusterId(LinkEntry link) {
        SourceFiles.checkName(link.source());
        ProbeSourceRequest request = ProbeSourceRequest.newBuilder()
                .setLink(link.name())
                .setSource(link.source())
                .build();
        Router router = services.commands().router();
        SortedMap<Integer, String> ids = new TreeMap<>();
        router.callBrokers(router.reachableMembers(), PeerServiceGrpc.getProbeSourceMethod(), request, TIMEOUT)
                .forEach((broker, result) -> {
                    Fault fault = result.fault();
                    if (fault != null) {
                        throw Faults.failed(
                                fault.code(), fault.resource(), "Broker " + broker + ": " + fault.message());
                    }
                    ids.put(broker, result.get().getClusterId());
                });
        String resource = SourceFiles.resource(link.source());
        if (Set.copyOf(ids.values()).size() != 1) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG,
                    resource,
                    "The brokers find different clusters at source " + link.source() + " (by broker: " + ids
                            + "). Give all brokers the same file.");
        }
        if (ids.containsValue(services.clusterId())) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG,
                    resource,
                    "Source " + link.source()
                            + " is this cluster. Set bootstrap.servers in its file to the other cluster.");
        }
        return ids.values().iterator().next();
    }
}
