package io.millrace.broker.rpc.admin;

import com.google.common.base.Ascii;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.v1.ListTopicsRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * One page of the list of topics. Pure.
 *
 * @param total number of topics that match the request's text, on all pages
 * @param hasMore whether more topics follow; only for clients that support pages
 * @param bytes estimated memory of the answer
 */
record TopicPage(List<Topic> topics, int total, boolean hasMore, long bytes) {
    static final int MAX_TOPICS = 1_000;
    static final int MAX_PARTITIONS = 10_000;

    private static final int TOPIC_BYTES = 1_000;
    private static final int PARTITION_BYTES = 100;

    TopicPage {
        topics = List.copyOf(topics);
    }

    /** @param byName all topics, sorted by name */
    static TopicPage of(List<Topic> byName, ListTopicsRequest request) {
        boolean isPaged = request.getPageSize() > 0;
        long most = request.getLimit() <= 0 ? Long.MAX_VALUE : request.getLimit();
        long mostInPage = isPaged ? Math.min(MAX_TOPICS, request.getPageSize()) : Long.MAX_VALUE;
        List<Topic> page = new ArrayList<>();
        String wanted = Ascii.toLowerCase(request.getContains());
        long partitions = 0;
        int total = 0;
        boolean hasMore = false;
        for (Topic topic : byName) {
            if (topic.state() != Topic.State.LIVE
                    || !Ascii.toLowerCase(topic.name()).contains(wanted)) {
                continue;
            }
            total++;
            if (hasMore || page.size() == most || topic.name().compareTo(request.getAfter()) <= 0) {
                continue;
            }
            int more = request.getWithoutPartitions() ? 0 : topic.partitions().size();
            boolean isFull = page.size() == mostInPage || partitions + more > MAX_PARTITIONS;
            if (isPaged && isFull && !page.isEmpty()) {
                hasMore = true;
            } else {
                page.add(topic);
                partitions += more;
            }
        }
        return new TopicPage(
                page, total, hasMore, (long) TOPIC_BYTES * page.size() + (long) PARTITION_BYTES * partitions);
    }
}
