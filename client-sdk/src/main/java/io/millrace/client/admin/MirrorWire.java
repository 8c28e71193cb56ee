package io.millrace.client.admin;

import io.millrace.client.transport.SameName;
import io.millrace.v1.CreateLinkRequest;
import io.millrace.v1.LinkInfo;
import io.millrace.v1.MirrorPartition;
import io.millrace.v1.PromoteTopicsResponse;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;

/** Converts the messages of mirroring. Pure. */
final class MirrorWire {
    private MirrorWire() {}

    static CreateLinkRequest request(NewLink link, boolean isDryRun) {
        return CreateLinkRequest.newBuilder()
                .setName(link.name())
                .setSource(link.source())
                .addAllTopics(link.topics())
                .addAllGroups(link.groups())
                .setPrefix(link.prefix())
                .setDryRun(isDryRun)
                .build();
    }

    static Link link(LinkInfo wire) {
        return new Link(
                wire.getName(),
                wire.getSource(),
                List.copyOf(wire.getTopicsList()),
                List.copyOf(wire.getGroupsList()),
                wire.getPrefix(),
                wire.getNamespace(),
                wire.getSourceClusterId(),
                wire.getPaused());
    }

    static LinkDescription description(io.millrace.v1.LinkDescription wire) {
        return new LinkDescription(
                link(wire.getLink()),
                wire.getProblem(),
                wire.getTopicsList().stream().map(MirrorWire::topic).toList(),
                wire.getWarningsList().stream().distinct().toList(),
                List.copyOf(wire.getAclCommandsList()));
    }

    static Mirrors.Promotion promotion(PromoteTopicsResponse wire) {
        return new Mirrors.Promotion(
                wire.getPromotedList().stream().map(MirrorWire::topic).toList(),
                wire.getBlockersList().stream()
                        .map(one -> new Mirrors.Blocker(one.getTopic(), one.getReason()))
                        .toList(),
                List.copyOf(wire.getWarningsList()),
                wire.getComparisonsList().stream().map(MirrorWire::comparison).toList());
    }

    private static MirrorTopic topic(io.millrace.v1.MirrorTopic wire) {
        return new MirrorTopic(
                wire.getName(),
                wire.getSourceName(),
                state(wire.getState()),
                wire.getPartitionCount(),
                optional(wire.hasLag(), wire.getLag()),
                optional(wire.hasBehindMillis(), wire.getBehindMillis()),
                wire.getGroups(),
                wire.getProblem(),
                List.copyOf(wire.getSkippedSettingsList()),
                wire.getPartitionsList().stream().map(MirrorWire::partition).toList(),
                wire.getComparisonsList().stream().map(MirrorWire::comparison).toList());
    }

    private static MirrorComparison comparison(io.millrace.v1.MirrorComparison wire) {
        return new MirrorComparison(
                switch (wire.getKind()) {
                    case TOPIC -> MirrorComparison.Kind.TOPIC;
                    case CONSUMER_GROUP, UNRECOGNIZED -> MirrorComparison.Kind.CONSUMER_GROUP;
                    case SHARE_GROUP -> MirrorComparison.Kind.SHARE_GROUP;
                },
                wire.getTopic(),
                wire.getGroup(),
                optional(wire.hasSourceOffset(), wire.getSourceOffset()),
                optional(wire.hasTargetOffset(), wire.getTargetOffset()),
                wire.getState() == io.millrace.v1.MirrorComparison.State.UNRECOGNIZED
                        ? MirrorComparison.State.UNKNOWN
                        : MirrorComparison.State.valueOf(wire.getState().name()),
                wire.getDetail());
    }

    private static MirrorTopic.State state(io.millrace.v1.MirrorTopic.State wire) {
        return SameName.of(wire, MirrorTopic.State.values(), MirrorTopic.State.PENDING);
    }

    private static MirrorTopic.Partition partition(MirrorPartition wire) {
        return new MirrorTopic.Partition(
                wire.getPartition(),
                optional(wire.hasLogEnd(), wire.getLogEnd()),
                optional(wire.hasSourceEnd(), wire.getSourceEnd()),
                wire.getSourceSeenMillis() > 0 ? Instant.ofEpochMilli(wire.getSourceSeenMillis()) : null,
                optional(wire.hasPromotionOffset(), wire.getPromotionOffset()),
                wire.getProblem());
    }

    private static OptionalLong optional(boolean isSet, long value) {
        return isSet ? OptionalLong.of(value) : OptionalLong.empty();
    }
}
