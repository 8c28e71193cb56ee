package io.millrace.broker.metadata.replica;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.broker.metadata.image.SharedSettings;
import io.millrace.internal.v1.TopicRow;
import java.util.Map;

/**
 * Converts the settings of a topic to and from an encoded {@link TopicRow} that has no other fields. Protobuf's maps cost
 * more than the rest of a topic, and most topics have the same settings, so the last results are cached. Thread safe.
 */
final class SettingsCodec {
    private static final int MAX_CACHED_BYTES = 256 << 10;

    /** Approximate size of a cache entry beside its encoded settings. */
    private static final int ENTRY_BYTES = 256;

    private static final LoadingCache<Settings, ByteString> ENCODED = CacheBuilder.newBuilder()
            .maximumWeight(MAX_CACHED_BYTES)
            .<Settings, ByteString>weigher((settings, bytes) -> ENTRY_BYTES + bytes.size())
            .build(CacheLoader.from(SettingsCodec::serialize));

    private static final Cache<ByteString, Settings> DECODED = CacheBuilder.newBuilder()
            .maximumWeight(MAX_CACHED_BYTES)
            .<ByteString, Settings>weigher((bytes, settings) -> ENTRY_BYTES + bytes.size())
            .build();

    private SettingsCodec() {}

    record Settings(Map<String, String> config, Map<String, String> foreignConfig) {}

    static ByteString encode(Map<String, String> config, Map<String, String> foreignConfig) {
        return ENCODED.getUnchecked(new Settings(config, foreignConfig));
    }

    private static ByteString serialize(Settings settings) {
        return TopicRow.newBuilder()
                .putAllConfig(settings.config())
                .putAllForeignConfig(settings.foreignConfig())
                .build()
                .toByteString();
    }

    /** @throws IllegalArgumentException the bytes are no settings, or contain more than settings */
    static Settings decode(ByteString bytes) {
        Settings settings = DECODED.getIfPresent(bytes);
        if (settings == null) {
            settings = parse(bytes);
            DECODED.put(bytes, settings);
        }
        return settings;
    }

    private static Settings parse(ByteString bytes) {
        try {
            TopicRow row = TopicRow.parseFrom(bytes);
            if (row.toBuilder().clearConfig().clearForeignConfig().build().getSerializedSize() > 0) {
                throw new IllegalArgumentException(
                        "the settings of a topic have a field that this broker does not know");
            }
            return new Settings(SharedSettings.of(row.getConfigMap()), SharedSettings.of(row.getForeignConfigMap()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the settings of a topic cannot be read", e);
        }
    }
}
