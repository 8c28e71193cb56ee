package io.millrace.broker.metadata.image;

import com.google.common.collect.ForwardingMap;
import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Settings of a topic. Thousands of topics have the same ones, which are in memory once and hashed once. Immutable. */
public final class SharedSettings extends ForwardingMap<String, String> {
    private static final Interner<SharedSettings> ALL = Interners.newWeakInterner();

    private final Map<String, String> settings;
    private final int hash;

    private SharedSettings(Map<String, String> settings) {
        this.settings = Map.copyOf(settings);
        this.hash = this.settings.hashCode();
    }

    /** Returns the shared instance with these settings. */
    public static Map<String, String> of(Map<String, String> settings) {
        return settings instanceof SharedSettings ? settings : ALL.intern(new SharedSettings(settings));
    }

    @Override
    protected Map<String, String> delegate() {
        return settings;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other == this || settings.equals(other);
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
