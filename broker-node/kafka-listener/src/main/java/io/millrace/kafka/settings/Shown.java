package io.millrace.kafka.settings;

import java.util.List;

/**
 * A setting in the form that Kafka's tools expect.
 *
 * @param synonyms the value in force, then those behind it
 */
public record Shown(String name, String value, SettingType type, Source source, List<Synonym> synonyms) {
    public Shown {
        synonyms = List.copyOf(synonyms);
    }

    /** Where a value comes from, with its number in Kafka's protocol. */
    public enum Source {
        TOPIC(1),
        CLUSTER(3),
        /** The configuration with which a broker was started. */
        BROKER(4),
        DEFAULT(5),
        GROUP(8);

        private final int code;

        Source(int code) {
            this.code = code;
        }

        public byte code() {
            return (byte) code;
        }
    }

    /** A value that is, or would be, in force, under the name that the setting has at its source. */
    public record Synonym(String name, String value, Source source) {}

    /** Whether the value is set on the topic or the group. */
    public boolean isSet() {
        return source == Source.TOPIC || source == Source.GROUP;
    }
}
