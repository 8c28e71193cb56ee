package io.millrace.cli.bench;

import io.millrace.cli.command.Quantities;
import io.millrace.client.Admin;
import picocli.CommandLine.Option;

/** Options for the records of a benchmark and their topic. */
final class BenchLoadOptions {
    @Option(
            names = {"-t", "--topic"},
            paramLabel = "TOPIC",
            description = "Write to this existing topic and keep the records. By default, a temporary topic is"
                    + " created and then deleted.")
    private String topic = "";

    @Option(
            names = {"-p", "--partitions"},
            paramLabel = "N",
            description = "Number of partitions of the temporary topic. Default: ${DEFAULT-VALUE}.")
    private int partitions = 6;

    @Option(
            names = {"-r", "--replication"},
            paramLabel = "N",
            description = "Replication factor of the temporary topic. Default: the cluster default.")
    private int replication;

    @Option(
            names = "--record-bytes",
            paramLabel = "N",
            converter = Quantities.Bytes.class,
            defaultValue = "1024",
            description = "Size of each record value. Default: ${DEFAULT-VALUE}.")
    private long recordBytes = 1024;

    /** Returns what is wrong with the options; empty if they are valid. */
    String problem() {
        if (partitions < 1 || replication < 0) {
            return "--partitions and --replication must be 1 or more";
        }
        return recordBytes >= 8 && recordBytes <= 4_000_000
                ? ""
                : "--record-bytes must be between 8 and 4000000, not " + recordBytes;
    }

    int recordBytes() {
        return Math.toIntExact(recordBytes);
    }

    BenchTopic open(Admin admin) {
        return topic.isEmpty() ? BenchTopic.made(admin, partitions, replication) : BenchTopic.existing(admin, topic);
    }
}
