package io.millrace.cli.bench;

import io.millrace.cli.output.Figures;
import io.millrace.client.Admin;
import io.millrace.client.NewTopic;
import io.millrace.client.PartitionDescription;
import io.millrace.client.TopicDescription;
import io.millrace.client.TopicPartition;
import java.util.List;
import java.util.UUID;

/** The topic of a benchmark. If the benchmark created the topic, {@link #close} deletes it. */
record BenchTopic(Admin admin, TopicDescription topic, boolean isOurs) implements AutoCloseable {

    static BenchTopic existing(Admin admin, String name) {
        return new BenchTopic(admin, admin.describeTopic(name), false);
    }

    /** Creates a topic. For {@code replication}, 0 means the cluster's default. */
    static BenchTopic made(Admin admin, int partitions, int replication) {
        String name = "bench-" + UUID.randomUUID().toString().substring(0, 8);
        return new BenchTopic(
                admin, admin.createTopic(NewTopic.of(name, partitions).replicatedBy(replication)), true);
    }

    String name() {
        return topic.name();
    }

    List<TopicPartition> partitions() {
        return topic.partitions().stream()
                .map(PartitionDescription::partition)
                .map(partition -> new TopicPartition(topic.name(), partition))
                .toList();
    }

    String summary() {
        return topic.name() + " (" + Figures.count(topic.partitions().size(), "partition") + ", replication "
                + topic.replication() + (isOurs ? ", temporary" : "") + ")";
    }

    @Override
    public void close() {
        if (isOurs) {
            admin.deleteTopic(topic.name());
        }
    }
}
