package io.millrace.broker.produce;

import io.millrace.broker.config.BrokerConfig.Limits;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicConfig;

/**
 * The maximum sizes of batches. The topic of an AMQP queue may exceed {@code limits.max-batch-bytes}, but only with
 * formats 3: earlier releases cannot relay, replicate or recover the largest messages.
 */
public record BatchLimits(Limits limits) {
    /** Returns the limit of a topic. That of an AMQP queue follows the broker's setting, unless it was lowered. */
    int maxBytes(Topic topic, TopicConfig config, ClusterImage image) {
        boolean isRaised = config.maxBatchBytes() >= Math.min(limits.maxBatchBytes(), Limits.DEFAULT_BATCH_BYTES)
                && image.formats() >= Formats.THIRD
                && topic.queueConfig().isDeclared();
        return isRaised ? limits.maxAmqpBatchBytes() : config.maxBatchBytes();
    }

    /** @throws io.millrace.error.FaultException UNSUPPORTED_VERSION if the cluster cannot store such a message yet */
    public void requireFormats(int amqpBodyBytes, ClusterImage image) {
        int usual = Math.max(0, limits.maxBatchBytes() - Limits.AMQP_PROPERTIES_BYTES);
        if (amqpBodyBytes > usual) {
            Formats.require(Formats.THIRD, image, "A message of more than " + usual + " bytes");
        }
    }
}
