package io.millrace.kafka.link;

import com.google.common.collect.Maps;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.core.Core;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.TopicName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.ExpectedTopicsRequest;
import io.millrace.internal.v1.PeerServiceGrpc;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** Keeps clients from automatically creating a topic that a link is about to create, which would block its copy. */
public final class ExpectedTopics {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private ExpectedTopics() {}

    /** Returns a retriable fault for each of some missing topics that must not be created now. Blocks if a link matches. */
    public static Map<String, Fault> faults(Core core, Caller caller, List<String> missing) {
        Collection<LinkEntry> links = core.metadata().image().links().values();
        List<String> matching = missing.stream()
                .filter(name -> TopicName.fault(name) == null && caller.may(Operation.DESCRIBE, Resource.topic(name)))
                .filter(name -> links.stream().anyMatch(link -> link.sourceName(caller.qualify(name)) != null))
                .toList();
        return Maps.toMap(
                matching.isEmpty() ? matching : expected(core, caller.namespace(), matching),
                name -> Fault.of(
                        ErrorCode.TOPIC_NOT_READY, "topic/" + name, "A link is creating the topic. Try again."));
    }

    private static List<String> expected(Core core, Namespace namespace, List<String> names) {
        ExpectedTopicsRequest request = ExpectedTopicsRequest.newBuilder()
                .setNamespace(namespace.name())
                .addAllTopics(names)
                .build();
        Router router = core.topics().commands().router();
        long deadline = core.topics().nanos().getAsLong() + TIMEOUT.toNanos();
        try {
            return router.call(
                            CallTarget.METADATA,
                            CallPolicy.FAILOVER,
                            PeerServiceGrpc.getExpectedTopicsMethod(),
                            request,
                            deadline)
                    .getTopicsList();
        } catch (FaultException e) {
            return names;
        }
    }
}
