package io.millrace.broker.metadata.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.internal.v1.TopicRow;
import java.util.Map;

/** Converts the settings of a topic to and from an encoded {@link TopicRow} that has no other fields. Pure. */
final class SettingsCodec {
    private SettingsCodec() {}

    record Settings(Map<String, String> config, Map<String, String> foreignConfig) {}

    static ByteString encode(Map<String, String> config, Map<String, String> foreignConfig) {
        return TopicRow.newBuilder()
                .putAllConfig(config)
                .putAllForeignConfig(foreignConfig)
                .build()
                .toByteString();
    }

    /** @throws IllegalArgumentException if the bytes are malformed, or contain more than settings */
    static Settings decode(ByteString bytes) {
        try {
            TopicRow row = TopicRow.parseFrom(bytes);
            if (row.toBuilder().clearConfig().clearForeignConfig().build().getSerializedSize() > 0) {
                throw new IllegalArgumentException("the settings of a topic have an unknown field");
            }
            return new Settings(row.getConfigMap(), row.getForeignConfigMap());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the settings of a topic cannot be read", e);
        }
    }
}
