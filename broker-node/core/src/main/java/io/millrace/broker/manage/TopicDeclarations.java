package io.millrace.broker.manage;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicConfig;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Creates the topics of a definitions file. It never changes a topic that exists. Thread safe. */
record TopicDeclarations(Topics topics) {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Returns whether the topic is new. Fails with INVALID_REQUEST if it exists with other values. */
    boolean declare(Caller caller, Topics.Request wanted, boolean isPreview) {
        caller.check(Operation.CREATE, Resource.topic(wanted.name()));
        Topic known = topics.metadata().image().topic(caller.qualify(wanted.name()));
        try {
            if (known == null) {
                var _ = topics.create(caller, wanted, isPreview, topics.nanos().getAsLong() + TIMEOUT.toNanos());
            } else {
                checkEquivalent(caller, known, wanted);
            }
        } catch (FaultException e) {
            // In an import, INVALID_CONFIG would mean that Millrace lacks a feature.
            throw e.fault().code() == ErrorCode.INVALID_CONFIG
                    ? Faults.invalid(e.fault().resource(), e.fault().message())
                    : e;
        }
        return known == null;
    }

    private void checkEquivalent(Caller caller, Topic known, Topics.Request wanted) {
        if (known.state() != Topic.State.LIVE) {
            throw Faults.failed(ErrorCode.TOPIC_NOT_READY, known.resource(), "The topic is being created or deleted.");
        }
        caller.check(Operation.DESCRIBE, Resource.topic(known.name()));
        if (!wanted.config().isEmpty()) {
            caller.check(Operation.DESCRIBE_CONFIGS, Resource.topic(known.name()));
        }
        List<String> differing = new ArrayList<>();
        if (wanted.partitions() != 0
                && wanted.partitions() != known.partitions().size()) {
            differing.add("partitions");
        }
        if (wanted.replication() != 0 && wanted.replication() != known.replication()) {
            differing.add("replication");
        }
        if (wanted.placement() != null && wanted.placement() != known.placement()) {
            differing.add("placement");
        }
        Map<String, String> effective = topics.listedConfig(known);
        TopicConfig.parse(known.resource(), wanted.config(), topics.limits().maxBatchBytes())
                .forEach((key, value) -> {
                    if (!value.equals(known.config().get(key)) && !value.equals(effective.get(key))) {
                        differing.add(key);
                    }
                });
        if (!differing.isEmpty()) {
            throw Faults.invalid(
                    known.resource(),
                    "The topic already exists with different values, and was not changed: "
                            + String.join(", ", differing) + ". Change the file, or use 'millrace topic alter'.");
        }
    }
}
