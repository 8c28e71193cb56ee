package io.millrace.broker.produce;

import io.millrace.broker.config.BrokerConfig.Limits;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicConfig;

/** The maximum sizes of batches. The topic of an AMQP queue may exceed {@code limits.max-batch-bytes}. */
public record BatchLimits(Limits limits) {
    /** Returns the limit of a topic. That of an AMQP queue follows the broker's setting, unless it was lowered. */
    int maxBytes(Topic topic, TopicConfig config) {
        boolean isRaised = config.maxBatchBytes() >= Math.min(limits.maxBatchBytes(), Limits.DEFAULT_BATCH_BYTES)
                && topic.queueConfig().isDeclared();
        return isRaised ? limits.maxAmqpBatchBytes() : config.maxBatchBytes();
    }
}
