package io.millrace.broker.metadata.mirror;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.mirror.MirrorChanges.Shape;
import io.millrace.internal.v1.MirrorCommand;
import io.millrace.replay.Splits;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the metadata commands for {@link MirrorChanges}, which describes their effects. Pure. */
public final class MirrorCommands {
    private MirrorCommands() {}

    public static MirrorCommand putLink(LinkEntry link, @Nullable LinkEntry replaced) {
        MirrorCommand.PutLink.Builder put = MirrorCommand.PutLink.newBuilder().setLink(MirrorCodec.row(link));
        return MirrorCommand.newBuilder()
                .setPutLink(replaced == null ? put : put.setReplaced(MirrorCodec.row(replaced)))
                .build();
    }

    public static MirrorCommand removeLink(String name) {
        return MirrorCommand.newBuilder().setRemoveLink(name).build();
    }

    public static MirrorCommand create(UUID id, String link, Mirror.Origin origin, Placement placement, Shape shape) {
        return on(id).setCreate(MirrorCommand.Create.newBuilder()
                        .setMirror(MirrorCodec.row(new Mirror(link, origin, Mirror.State.MIRRORING, "")))
                        .setHasRanges(placement == Placement.RANGES)
                        .setShape(encode(shape)))
                .build();
    }

    public static MirrorCommand follow(Topic topic, Shape shape) {
        return on(topic.id()).setFollow(encode(shape)).build();
    }

    /** @param reason empty: the copy continues */
    public static MirrorCommand fail(Topic topic, String reason) {
        return on(topic.id()).setFail(reason).build();
    }

    /** @param reason why the topic cannot continue as a copy of the origin; empty: it can */
    public static MirrorCommand adopt(Topic topic, String link, Mirror.Origin origin, int epochBase, String reason) {
        return on(topic.id())
                .setAdopt(MirrorCommand.Adopt.newBuilder()
                        .setModeVersion(topic.mode().version())
                        .setMirror(MirrorCodec.row(new Mirror(link, origin, Mirror.State.MIRRORING, reason)))
                        .setEpochBase(epochBase))
                .build();
    }

    public static MirrorCommand promote(Topic topic, boolean isFailover) {
        return on(topic.id())
                .setPromote(MirrorCommand.Promote.newBuilder().setFailover(isFailover))
                .build();
    }

    public static MirrorCommand setReadOnly(Topic topic, boolean readOnly) {
        return on(topic.id()).setSetReadOnly(readOnly).build();
    }

    /** @param name as {@link ReadingLinks#name} returns it */
    public static MirrorCommand addReadingLink(Topic topic, String name) {
        return on(topic.id()).setAddReadingLink(name).build();
    }

    public static MirrorCommand countErasure(Topic topic) {
        return on(topic.id()).setCountErasure(true).build();
    }

    public static MirrorCommand followErasures(Topic topic, long count) {
        return on(topic.id()).setFollowErasures(count).build();
    }

    private static MirrorCommand.Builder on(UUID topic) {
        return MirrorCommand.newBuilder().setTopicId(IdBytes.of(topic));
    }

    /** Returns what a command changes. */
    public static Outcome decide(ClusterImage image, MirrorCommand command) {
        return switch (command.getCommandCase()) {
            case PUT_LINK -> {
                MirrorCommand.PutLink put = command.getPutLink();
                yield MirrorChanges.putLink(
                        image,
                        MirrorCodec.link(put.getLink()),
                        put.hasReplaced() ? MirrorCodec.link(put.getReplaced()) : null);
            }
            case REMOVE_LINK -> MirrorChanges.removeLink(image, command.getRemoveLink());
            case CREATE ->
                MirrorChanges.create(
                        image,
                        topic(command),
                        MirrorCodec.mirror(command.getCreate().getMirror()),
                        command.getCreate().getHasRanges() ? Placement.RANGES : Placement.MODULO,
                        decode(command.getCreate().getShape()));
            case FOLLOW -> MirrorChanges.follow(image, topic(command), decode(command.getFollow()));
            case FAIL -> MirrorChanges.fail(image, topic(command), command.getFail());
            case ADOPT ->
                MirrorChanges.adopt(
                        image,
                        topic(command),
                        command.getAdopt().getModeVersion(),
                        MirrorCodec.mirror(command.getAdopt().getMirror()),
                        command.getAdopt().getEpochBase());
            case PROMOTE ->
                MirrorChanges.promote(
                        image, topic(command), command.getPromote().getFailover());
            case SET_READ_ONLY -> MirrorChanges.setReadOnly(image, topic(command), command.getSetReadOnly());
            case ADD_READING_LINK -> ReadingLinks.add(image, topic(command), command.getAddReadingLink());
            case COUNT_ERASURE -> MirrorChanges.countErasure(image, topic(command));
            case FOLLOW_ERASURES -> MirrorChanges.followErasures(image, topic(command), command.getFollowErasures());
            case COMMAND_NOT_SET -> throw new IllegalArgumentException("the entry has no command");
        };
    }

    private static UUID topic(MirrorCommand command) {
        return IdBytes.id(command.getTopicId());
    }

    private static MirrorCommand.Shape encode(Shape shape) {
        MirrorCommand.Shape.Builder wire = MirrorCommand.Shape.newBuilder()
                .addAllKeyLows(shape.ranges().stream().map(KeyRange::low).toList())
                .putAllConfig(shape.config())
                .setEpochBase(shape.epochBase());
        return (shape.splits().isEmpty() ? wire : wire.setSplits(shape.splits().message())).build();
    }

    private static Shape decode(MirrorCommand.Shape shape) {
        return new Shape(
                KeyRange.startingAt(shape.getKeyLowsList()),
                shape.getConfigMap(),
                shape.getEpochBase(),
                Splits.of(shape.getSplits()));
    }
}
