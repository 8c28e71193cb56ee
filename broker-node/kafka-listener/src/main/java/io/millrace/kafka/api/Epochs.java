package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import org.jspecify.annotations.Nullable;

/** Compares the leader epoch that a client knows with the current one. */
final class Epochs {
    private Epochs() {}

    /**
     * Returns no error for a topic that the client may not see: the request is then refused as for an unknown topic.
     *
     * @param known the epoch that the client knows; below 0: the request has none
     */
    static short error(KafkaCore core, Call call, @Nullable Topic topic, int partition, int known) {
        if (known < 0
                || topic == null
                || partition < 0
                || partition >= topic.partitions().size()
                || !call.caller().may(Operation.DESCRIBE, Resource.topic(topic.name()))) {
            return KafkaError.NONE;
        }
        int current = core.led(topic, partition).epoch();
        if (current == KafkaCore.NONE || known == current) {
            return KafkaError.NONE;
        }
        return known < current ? KafkaError.FENCED_LEADER_EPOCH : KafkaError.UNKNOWN_LEADER_EPOCH;
    }
}
