package io.millrace.broker.start;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.Machine;
import io.millrace.broker.config.MemoryBudget;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the sizes that a broker has derived from its machine. */
final class SizeSummary {
    private static final Logger LOG = LoggerFactory.getLogger(SizeSummary.class);

    private SizeSummary() {}

    /** @param replicas of data shards on this broker */
    static void log(BrokerConfig config, int replicas) {
        Machine machine = config.machine();
        LOG.info(
                "Sized for {} CPUs, {} MiB of memory and {} MiB of direct memory. Data replicas: {}, each with {} MiB"
                        + " for the newest records. Indexes: {} MiB. Threads: {} read, {} validation, {} Raft,"
                        + " {} payload, {} index, {} Kafka, {} AMQP",
                machine.cores(),
                machine.memoryBytes() >> 20,
                machine.directBytes() >> 20,
                replicas,
                machine.tailBytes(replicas, config.limits().bytesInFlight()) >> 20,
                machine.indexBytes() >> 20,
                machine.readerThreads(),
                machine.validationThreads(),
                machine.raftThreads(),
                machine.payloadThreads(),
                machine.indexThreads(),
                config.kafka().threads(),
                machine.listenerThreads());
        MemoryBudget memory = config.memory();
        LOG.info(
                "The heap has {} MiB. Its separate limits reserve no memory, and add up to {} MiB for the state of"
                        + " clients, {} MiB for requests and {} MiB for caches",
                memory.heapBytes() >> 20,
                memory.stateBytes() >> 20,
                memory.requestBytes() >> 20,
                memory.cacheBytes() >> 20);
        if (!machine.hasRoomFor(replicas)) {
            LOG.warn(
                    "The broker may run out of memory under load: only {} MiB of direct memory are available for its"
                            + " replicas and network buffers. {} See docs/operate/sizing.md.",
                    machine.directBytes() >> 20,
                    machine.directBytes() < machine.directLimitBytes()
                            ? "Give the machine or container more memory, or lower MILLRACE_HEAP."
                            : "Raise MILLRACE_HEAP, or -XX:MaxDirectMemorySize if it is set.");
        }
    }
}
