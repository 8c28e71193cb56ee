package io.millrace.mirror.control;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.ProbeSourceRequest;
import io.millrace.internal.v1.ProbeSourceResponse;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceFiles;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/** Has every reachable broker connect to a source, since any of them may have to copy from it. Thread safe; blocks. */
public final class SourceProbe {
    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    private final LinkServices services;
    private final IntPredicate isReachable;

    /** @param isReachable whether a broker responds to its heartbeats */
    public SourceProbe(LinkServices services, IntPredicate isReachable) {
        this.services = services;
        this.isReachable = isReachable;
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
        List<Integer> brokers = services.image().brokers().values().stream()
                .filter(broker -> broker.state() != BrokerEntry.State.REMOVED && isReachable.test(broker.id()))
                .map(BrokerEntry::id)
                .toList();
        List<ItemResult<String>> results = Parallel.each(brokers, broker -> probe(broker, link));
        SortedMap<Integer, String> ids = new TreeMap<>();
        for (int i = 0; i < brokers.size(); i++) {
            Fault fault = results.get(i).fault();
            if (fault != null) {
                throw Faults.failed(
                        fault.code(), fault.resource(), "Broker " + brokers.get(i) + ": " + fault.message());
            }
            ids.put(brokers.get(i), results.get(i).get());
        }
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

    private String probe(int broker, LinkEntry link) {
        ProbeSourceRequest request = ProbeSourceRequest.newBuilder()
                .setLink(link.name())
                .setSource(link.source())
                .build();
        return services.commands()
                .router()
                .callBroker(
                        broker,
                        PeerServiceGrpc.getProbeSourceMethod(),
                        request,
                        services.nanos().getAsLong() + TIMEOUT.toNanos())
                .getClusterId();
    }
}
