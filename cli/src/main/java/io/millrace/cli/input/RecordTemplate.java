package io.millrace.cli.input;

import io.millrace.client.Header;
import io.millrace.client.ProducerRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The properties that all records of a run share.
 *
 * @param partition {@code null}: determined by the key
 * @param keepsPartitions whether each record of an export goes to the partition that it was read from
 */
public record RecordTemplate(String topic, @Nullable Integer partition, List<Header> headers, boolean keepsPartitions) {
    public RecordTemplate(String topic, @Nullable Integer partition, List<Header> headers) {
        this(topic, partition, headers, false);
    }

    ProducerRecord record(@Nullable Long timestampMillis, byte @Nullable [] key, byte[] value) {
        return new ProducerRecord(topic, partition, timestampMillis, key, value, headers);
    }
}
