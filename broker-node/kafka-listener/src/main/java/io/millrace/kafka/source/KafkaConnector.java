package io.millrace.kafka.source;

import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceConnector;

/** Connects links to their sources by Kafka's protocol. */
public final class KafkaConnector implements SourceConnector {
    @Override
    public MirrorSource open(Options options) {
        return new KafkaSource(new ClientProperties(options), options.configs().maxBatchBytes());
    }
}
