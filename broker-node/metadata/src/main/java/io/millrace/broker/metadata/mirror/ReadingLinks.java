package io.millrace.broker.metadata.mirror;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Topic;
import java.util.List;
import java.util.UUID;

/** Stores the links of other clusters that have read a topic. The receipt of an erasure names them. Pure. */
public final class ReadingLinks {
    /** A topic stores no further links. */
    static final int MAX_LINKS = 32;

    private static final int MAX_NAME_LENGTH = 128;

    private ReadingLinks() {}

    /** Returns the name under which a link is stored. Both parts come from a client. */
    public static String name(String clusterId, String link) {
        String name = clusterId + "/" + link;
        return name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)).replaceAll("[^\\w./-]", "_");
    }

    /** Whether a topic would store a link. */
    public static boolean lacks(Topic topic, String name) {
        List<String> known = topic.readingLinks();
        return topic.state() == Topic.State.LIVE && known.size() < MAX_LINKS && !known.contains(name);
    }

    static Outcome add(ClusterImage image, UUID id, String name) {
        Topic topic = image.topic(id);
        return topic == null || !lacks(topic, name)
                ? new Outcome.Unchanged()
                : Outcome.changed(image.next()
                        .topics(image.topics().with(topic.withReadingLink(name)))
                        .build());
    }
}
