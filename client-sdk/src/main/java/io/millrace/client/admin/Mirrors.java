package io.millrace.client.admin;

import static io.millrace.v1.AdminServiceGrpc.getDescribeClusterMethod;
import static io.millrace.v1.MirrorServiceGrpc.getAlterLinkMethod;
import static io.millrace.v1.MirrorServiceGrpc.getCreateLinkMethod;
import static io.millrace.v1.MirrorServiceGrpc.getDeleteLinkMethod;
import static io.millrace.v1.MirrorServiceGrpc.getDescribeLinkMethod;
import static io.millrace.v1.MirrorServiceGrpc.getFailOverTopicsMethod;
import static io.millrace.v1.MirrorServiceGrpc.getListLinksMethod;
import static io.millrace.v1.MirrorServiceGrpc.getPromoteTopicsMethod;
import static io.millrace.v1.MirrorServiceGrpc.getVerifyMirrorMethod;

import io.millrace.client.MillraceException;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.v1.AlterLinkRequest;
import io.millrace.v1.DeleteLinkRequest;
import io.millrace.v1.DescribeClusterRequest;
import io.millrace.v1.DescribeLinkRequest;
import io.millrace.v1.ListLinksRequest;
import io.millrace.v1.PromoteTopicsRequest;
import io.millrace.v1.VerifyMirrorRequest;
import io.millrace.v1.VerifyMirrorResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Manages the links that copy topics and group offsets from Kafka or from another Millrace cluster. Thread safe. All calls
 * block, and throw a {@link MillraceException} on failure. {@link #list} and {@code describe} require the {@code monitor}
 * permission on the cluster; the others require an administrator. Topics are given by their names in
 * this cluster.
 */
public final class Mirrors {
    /** For calls that wait for the source. */
    private static final long SOURCE_TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(2);

    private static final int MAX_DIFFERENCES = 1_000;
    /** A step of a comparison ends without progress if the source has throttled it for 10 seconds. */
    private static final int MAX_THROTTLED_STEPS = 60;

    private final UnaryCalls brokers;
    private final UnaryCalls patient;

    Mirrors(UnaryCalls brokers) {
        this.brokers = brokers;
        this.patient = brokers.withTimeout(Math.max(brokers.timeoutNanos(), SOURCE_TIMEOUT_NANOS));
    }

    /**
     * The result of a promotion or failover.
     *
     * @param promoted the requested topics that are writable now, with their partitions
     * @param blockers why the others are not
     * @param warnings of {@link #failOverAll}: the source's matching topics that are not mirrored, as far as they are known.
     *     Of a promotion: the accepted differences, and the {@linkplain LinkDescription#warnings link's warnings}
     * @param comparisons the topics and their groups, as this promotion last compared them
     */
    public record Promotion(
            List<MirrorTopic> promoted,
            List<Blocker> blockers,
            List<String> warnings,
            List<MirrorComparison> comparisons) {

        /** Whether all requested topics are writable. */
        public boolean isComplete() {
            return blockers.isEmpty();
        }
    }

    /** What a promotion does about groups that are {@linkplain MirrorComparison.State#DIFFERENT different}. */
    public enum OnDifference {
        /** Their topics are not promoted. */
        BLOCK,
        /** Their topics are promoted, although the groups may lose or repeat records. */
        ACCEPT
    }

    /** A reason why a topic was not promoted. */
    public record Blocker(String topic, String reason) {}

    /**
     * The result of {@link #verify}.
     *
     * @param records the number of compared records
     * @param differences the comparison ends after about 1,000
     */
    public record Comparison(long records, List<Difference> differences) {}

    /** Offsets at which the copy differs from the source. */
    public record Difference(int partition, long firstOffset, long lastOffset, String reason) {}

    /** Creates a link that copies into the client's namespace. Every broker must be able to connect to the source. */
    public LinkDescription create(NewLink link) {
        return MirrorWire.description(awaited(Unary.of(getCreateLinkMethod()), MirrorWire.request(link, false)));
    }

    /** Connects to the source and returns the topics that the link would mirror. Changes nothing. */
    public LinkDescription plan(NewLink link) {
        return MirrorWire.description(awaited(Unary.of(getCreateLinkMethod()), MirrorWire.request(link, true)));
    }

    /** Returns the links of all namespaces, sorted by name. */
    public List<Link> list() {
        return brokers
                .call(Unary.of(getListLinksMethod()), ListLinksRequest.getDefaultInstance())
                .getLinksList()
                .stream()
                .map(MirrorWire::link)
                .toList();
    }

    /** Describes a link and its topics, without their partitions. */
    public LinkDescription describe(String link) {
        return describe(DescribeLinkRequest.newBuilder().setName(link));
    }

    /** Describes one topic of a link, with its partitions. */
    public MirrorTopic describe(String link, String topic) {
        return describe(DescribeLinkRequest.newBuilder()
                        .setName(link)
                        .setTopic(topic)
                        .setWithPartitions(true))
                .topic(topic)
                .orElseThrow(() -> brokers.failure(Faults.failed(
                        ErrorCode.UNKNOWN_TOPIC, "topic/" + topic, "Link " + link + " has no topic " + topic + ".")));
    }

    private LinkDescription describe(DescribeLinkRequest.Builder request) {
        var page = brokers.call(Unary.of(getDescribeLinkMethod()), request.build());
        var all = page.toBuilder();
        while (page.getHasMore()) {
            request.setAfter(page.getTopics(page.getTopicsCount() - 1).getName());
            page = brokers.call(Unary.of(getDescribeLinkMethod()), request.build());
            all.addAllTopics(page.getTopicsList()).addAllWarnings(page.getWarningsList());
        }
        return MirrorWire.description(all.build());
    }

    /**
     * Changes a link. A null argument keeps its value.
     *
     * @param source must be the same cluster as before
     * @param topics a topic that is already mirrored remains so if it no longer matches
     */
    public Link alter(
            String link, @Nullable String source, @Nullable List<String> topics, @Nullable List<String> groups) {
        AlterLinkRequest.Builder request = AlterLinkRequest.newBuilder().setName(link);
        if (source != null) {
            request.setSource(source);
        }
        if (topics != null) {
            request.getTopicsBuilder().addAllPatterns(topics);
        }
        if (groups != null) {
            request.getGroupsBuilder().addAllPatterns(groups);
        }
        return alter(request);
    }

    /** Stops copying. The topics can still be read. */
    public Link pause(String link) {
        return alter(AlterLinkRequest.newBuilder().setName(link).setPaused(true));
    }

    public Link resume(String link) {
        return alter(AlterLinkRequest.newBuilder().setName(link).setPaused(false));
    }

    private Link alter(AlterLinkRequest.Builder request) {
        return MirrorWire.link(awaited(Unary.of(getAlterLinkMethod()), request.build()));
    }

    /** Deletes a link, and keeps its topics. Fails while one of them is not promoted. */
    public void delete(String link) {
        brokers.call(
                Unary.of(getDeleteLinkMethod()),
                DeleteLinkRequest.newBuilder().setName(link).build());
    }

    /**
     * Makes those of the topics writable that have everything that the source has. Stop the source's clients first, and
     * repeat the call until the result {@linkplain Promotion#isComplete is complete}. With a Kafka source it takes at
     * least ten seconds.
     */
    public Promotion promote(String link, List<String> topics) {
        return promote(link, topics, OnDifference.BLOCK);
    }

    /** As {@link #promote(String, List)}, and can accept differences. */
    public Promotion promote(String link, List<String> topics, OnDifference onDifference) {
        return promotion(some(link, topics), onDifference);
    }

    /** As {@link #promote}, for all topics that the link has created. */
    public Promotion promoteAll(String link) {
        return promoteAll(link, OnDifference.BLOCK);
    }

    /** As {@link #promoteAll(String)}, and can accept differences. */
    public Promotion promoteAll(String link, OnDifference onDifference) {
        return promotion(all(link), onDifference);
    }

    private Promotion promotion(PromoteTopicsRequest request, OnDifference onDifference) {
        return MirrorWire.promotion(awaited(
                Unary.of(getPromoteTopicsMethod()),
                request.toBuilder()
                        .setAcceptDifferences(onDifference == OnDifference.ACCEPT)
                        .build()));
    }

    /** Makes topics writable without contacting the source. Records that were not copied are missing. Idempotent. */
    public Promotion failOver(String link, List<String> topics) {
        return MirrorWire.promotion(awaited(Unary.of(getFailOverTopicsMethod()), some(link, topics)));
    }

    /** As {@link #failOver}, for all topics that the link has created. {@link Promotion#warnings} names the others. */
    public Promotion failOverAll(String link) {
        return MirrorWire.promotion(awaited(Unary.of(getFailOverTopicsMethod()), all(link)));
    }

    private static PromoteTopicsRequest some(String link, List<String> topics) {
        return PromoteTopicsRequest.newBuilder()
                .setLink(link)
                .addAllTopics(topics)
                .build();
    }

    private static PromoteTopicsRequest all(String link) {
        return PromoteTopicsRequest.newBuilder().setLink(link).setAll(true).build();
    }

    /** Fetches a whole topic from the source again, and compares it with the copy. */
    public Comparison verify(String link, String topic) {
        MirrorTopic mirror = describe(link, topic);
        if (mirror.state() == MirrorTopic.State.PENDING) {
            throw brokers.failure(Faults.failed(
                    ErrorCode.UNKNOWN_TOPIC,
                    "topic/" + topic,
                    "Link " + link + " has not created topic " + topic + ", so there is nothing to compare."));
        }
        long records = 0;
        List<Difference> differences = new ArrayList<>();
        for (MirrorTopic.Partition partition : mirror.partitions()) {
            VerifyMirrorRequest.Builder request = VerifyMirrorRequest.newBuilder()
                    .setAllowNoProgress(true)
                    .setLink(link)
                    .setTopic(topic)
                    .setPartition(partition.partition());
            // Without this limit the comparison would follow a busy partition for ever.
            long end = partition.logEnd().orElse(Long.MAX_VALUE);
            boolean isDone = false;
            int throttledSteps = 0;
            while (!isDone && differences.size() < MAX_DIFFERENCES) {
                VerifyMirrorResponse step = patient.call(Unary.of(getVerifyMirrorMethod()), request.build());
                records += step.getRecords();
                step.getDifferencesList()
                        .forEach(one -> differences.add(new Difference(
                                partition.partition(), one.getFirstOffset(), one.getLastOffset(), one.getReason())));
                throttledSteps = step.getNextOffset() > request.getFromOffset() ? 0 : throttledSteps + 1;
                if (throttledSteps == MAX_THROTTLED_STEPS) {
                    throw brokers.failure(Faults.failed(
                            ErrorCode.SOURCE_UNAVAILABLE,
                            "topic/" + topic,
                            "The source has throttled link " + link + " for 10 minutes without returning a batch."
                                    + " Raise the link's read quota at the source."));
                }
                request.setFromOffset(step.getNextOffset());
                isDone = step.getDone() || step.getNextOffset() >= end;
            }
        }
        return new Comparison(records, List.copyOf(differences));
    }

    /** The first call, which needs no permission, finds a broker within the client's usual timeout. */
    private <Q, R> R awaited(Unary<Q, R> call, Q request) {
        var _ = brokers.call(Unary.of(getDescribeClusterMethod()), DescribeClusterRequest.getDefaultInstance());
        return patient.call(call, request);
    }
}
