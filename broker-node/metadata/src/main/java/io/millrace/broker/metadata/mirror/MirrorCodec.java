package io.millrace.broker.metadata.mirror;

import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.link.TopicMode;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.LinkRow;
import io.millrace.internal.v1.TopicModeRow;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/** Converts links and the modes of topics to and from their rows. Pure. */
public final class MirrorCodec {
    private MirrorCodec() {}

    public static LinkRow row(LinkEntry link) {
        return LinkRow.newBuilder()
                .setName(link.name())
                .setSource(link.source())
                .setSourceClusterId(link.sourceClusterId())
                .setNamespace(link.namespace().stored())
                .addAllTopics(link.topics())
                .addAllGroups(link.groups())
                .setPrefix(link.prefix())
                .setPaused(link.paused())
                .build();
    }

    public static LinkEntry link(LinkRow row) {
        return new LinkEntry(
                row.getName(),
                row.getSource(),
                row.getSourceClusterId(),
                Namespace.ofStored(row.getNamespace()),
                row.getTopicsList(),
                row.getGroupsList(),
                row.getPrefix(),
                row.getPaused());
    }

    public static SortedMap<String, LinkEntry> links(List<LinkRow> rows) {
        SortedMap<String, LinkEntry> links = new TreeMap<>();
        rows.forEach(row -> links.put(row.getName(), link(row)));
        return links;
    }

    public static TopicModeRow row(TopicMode mode) {
        TopicModeRow.Builder row = TopicModeRow.newBuilder()
                .setReadOnly(mode.readOnly())
                .setVersion(mode.version())
                .setPending(mode.isPending())
                .setFailover(mode.isFailover())
                .setNeedsGap(mode.needsGap());
        Mirror mirror = mode.mirror();
        return (mirror == null ? row : row.setMirror(row(mirror))).build();
    }

    public static TopicMode mode(TopicModeRow row) {
        return row.getVersion() == 0
                ? TopicMode.WRITABLE
                : new TopicMode(
                        row.hasMirror() ? mirror(row.getMirror()) : null,
                        row.getReadOnly(),
                        row.getVersion(),
                        row.getPending(),
                        row.getFailover(),
                        row.getNeedsGap());
    }

    static TopicModeRow.Mirror row(Mirror mirror) {
        UUID topicId = mirror.origin().topicId();
        return TopicModeRow.Mirror.newBuilder()
                .setLink(mirror.link())
                .setOriginClusterId(mirror.origin().clusterId())
                .setOriginTopicId(topicId == null ? ByteString.EMPTY : IdBytes.of(topicId))
                .setOriginName(mirror.origin().name())
                .setState(TopicModeRow.State.valueOf(mirror.state().name()))
                .setReason(mirror.reason())
                .build();
    }

    static Mirror mirror(TopicModeRow.Mirror row) {
        UUID topicId = row.getOriginTopicId().isEmpty() ? null : IdBytes.id(row.getOriginTopicId());
        return new Mirror(
                row.getLink(),
                new Mirror.Origin(row.getOriginClusterId(), topicId, row.getOriginName()),
                Mirror.State.valueOf(row.getState().name()),
                row.getReason());
    }
}
