package io.millrace.kafka.link;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.core.Core;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.broker.metadata.mirror.ReadingLinks;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.internal.v1.MirrorCommand;
import io.millrace.replication.state.EpochStart;
import java.util.List;

/**
 * How the fetch of a link differs from that of a consumer. A link gets records only of topics that have stored its
 * name, so that the receipt of an erasure lists every link that may have a copy.
 *
 * @param name of the link, as {@link ReadingLinks} stores it
 */
public record LinkReads(Core core, Caller caller, String name) {
    public static LinkReads of(Core core, Caller caller, LinkQuery query) {
        return new LinkReads(core, caller, ReadingLinks.name(query.getClusterId(), query.getLink()));
    }

    /** Whether the topic has to {@link #store} the link's name before the link reads it. */
    public boolean isNewTo(Topic topic) {
        return ReadingLinks.lacks(topic, name) && caller.may(Operation.READ, Resource.topic(topic.name()));
    }

    /** Stores the link's name. Blocks. After a failure, the link's next fetch tries again. */
    public List<ItemResult<MirrorCommand>> store(List<Topic> topics) {
        return core.metadata()
                .topics()
                .changeMirrors(topics.stream()
                        .map(topic -> MirrorCommands.addReadingLink(topic, name))
                        .toList());
    }

    /**
     * Returns the leader epoch in which an offset was written. A link stores the batch that covers a gap, and would take
     * a later epoch for a divergence. Blocks on the disk.
     *
     * @throws FaultException as a read of the partition
     */
    public static int epochAt(Place place, long offset) {
        int epoch = 0;
        for (EpochStart start : place.shard().epochs(place.id())) {
            if (start.firstOffset() <= offset) {
                epoch = start.leaderEpoch();
            }
        }
        return epoch;
    }
}
