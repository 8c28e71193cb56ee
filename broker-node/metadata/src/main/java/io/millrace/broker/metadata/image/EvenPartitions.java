package io.millrace.broker.metadata.image;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.millrace.broker.metadata.image.Topic.Link;
import io.millrace.broker.metadata.image.Topic.Partition;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;

/**
 * The partitions of a topic as created: they share its keys evenly, and none has parents. So only a few bytes are
 * stored for each partition, and a {@link Partition} is created when it is read. Immutable.
 */
final class EvenPartitions extends AbstractList<Partition> implements RandomAccess {
    /** Topics with few partitions are often placed alike. */
    private static final Interner<EvenPartitions> ALL = Interners.newWeakInterner();

    /** By partition number. There are only as many different chains as there are shards. */
    private final List<List<Link>> chains;

    private EvenPartitions(List<List<Link>> chains) {
        this.chains = chains;
    }

    /** Returns the same partitions, in little memory if they are as created. */
    static List<Partition> compact(List<Partition> partitions) {
        if (partitions instanceof EvenPartitions) {
            return partitions;
        }
        Map<List<Link>, List<Link>> known = new HashMap<>();
        List<List<Link>> chains = new ArrayList<>(partitions.size());
        for (Partition partition : partitions) {
            if (!partition.parents().isEmpty()
                    || !partition.keys().equals(KeyRange.share(chains.size(), partitions.size()))) {
                return List.copyOf(partitions);
            }
            chains.add(known.computeIfAbsent(partition.chain(), chain -> chain));
        }
        return ALL.intern(new EvenPartitions(List.copyOf(chains)));
    }

    @Override
    public Partition get(int number) {
        return new Partition(KeyRange.share(number, chains.size()), List.of(), chains.get(number));
    }

    @Override
    public int size() {
        return chains.size();
    }
}
