package io.millrace.kafka.group.state;

import java.util.List;

/** The topics of a group's namespace at one time. */
@FunctionalInterface
public interface TopicLookup {
    /** Returns the partitions of a topic, indexed by number; empty: the topic does not exist. */
    List<NamedPartition> partitions(String topic);
}
