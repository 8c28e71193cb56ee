package io.millrace.broker.metadata.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.KeyRange;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.mirror.MirrorChanges;
import io.millrace.broker.metadata.mirror.MirrorCodec;
import io.millrace.broker.metadata.restore.RestoreChanges;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.ExchangeRows;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.RestoreCommand;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.protocol.RowGroups;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;

/**
 * Writes and decodes the metadata commands of one restore: see {@link RestoreChanges}. Each method makes as many changes
 * as the size of an entry requires. Thread safe.
 *
 * @param id of the restore
 */
public record RestoreEntries(MetadataShard metadata, ByteString id) {
    private static final int COMMAND_BYTES = 128 << 10;

    public void begin(RestoreRow restore, Collection<UUID> repositories) {
        change(RestoreCommand.newBuilder()
                .setBegin(RestoreCommand.Begin.newBuilder()
                        .setRestore(restore)
                        .addAllRepositories(
                                repositories.stream().map(IdBytes::of).toList())));
    }

    public void addNamespaces(NamespaceSet namespaces) {
        List<Message> rows =
                ExchangeCodec.difference(NamespaceSet.ONLY_DEFAULT, namespaces).put();
        ExchangeCodec.parts(rows, COMMAND_BYTES)
                .forEach(part -> change(RestoreCommand.newBuilder().setExchanges(part)));
    }

    /** @param topics all partitions of a topic have the same epoch base */
    public void addTopics(List<Topic> topics) {
        RowGroups.of(topics.stream().map(RestoreEntries::encode).toList(), COMMAND_BYTES)
                .forEach(some -> change(RestoreCommand.newBuilder()
                        .setTopics(RestoreCommand.Topics.newBuilder().addAllTopics(some))));
    }

    public void addLink(LinkEntry link) {
        change(RestoreCommand.newBuilder().setLink(MirrorCodec.row(link)));
    }

    public void addAccess(AccessImage access) {
        AccessCodec.parts(access, COMMAND_BYTES)
                .forEach(part -> change(RestoreCommand.newBuilder().setAccess(part)));
    }

    /** @param error why the restore is being retried; empty: it is not */
    public void report(long restoredPartitions, String error) {
        change(RestoreCommand.newBuilder().setProgress(progress(restoredPartitions, error)));
    }

    /** @param error empty: the restore is complete */
    public void end(long restoredPartitions, String error) {
        change(RestoreCommand.newBuilder().setEnd(progress(restoredPartitions, error)));
    }

    private static RestoreCommand.Progress.Builder progress(long restoredPartitions, String error) {
        return RestoreCommand.Progress.newBuilder()
                .setRestoredPartitions(restoredPartitions)
                .setError(error);
    }

    private void change(RestoreCommand.Builder command) {
        var _ = metadata.change(MetadataEntry.newBuilder().setRestore(command.setId(id)));
    }

    /** Returns what a command changes. Pure. */
    static Outcome decide(ClusterImage image, RestoreCommand command) {
        if (!command.hasBegin() && !RestoreChanges.isRunning(image, command.getId())) {
            return Outcome.refused(ErrorCode.FENCED, "backup", "The restore has ended.");
        }
        return switch (command.getCommandCase()) {
            case BEGIN ->
                RestoreChanges.begin(
                        image,
                        command.getBegin().getRestore(),
                        command.getBegin().getRepositoriesList().stream()
                                .map(IdBytes::id)
                                .toList());
            case EXCHANGES ->
                RestoreChanges.setNamespaces(
                        image,
                        ExchangeCodec.apply(
                                image.namespaces(), command.getExchanges(), ExchangeRows.getDefaultInstance()));
            case TOPICS ->
                RestoreChanges.addTopics(
                        image,
                        command.getTopics().getTopicsList().stream()
                                .map(RestoreEntries::decode)
                                .toList());
            case ACCESS -> RestoreChanges.addAccess(image, AccessCodec.image(command.getAccess()));
            case LINK -> MirrorChanges.restoreLink(image, MirrorCodec.link(command.getLink()));
            case PROGRESS ->
                RestoreChanges.report(
                        image,
                        command.getProgress().getRestoredPartitions(),
                        command.getProgress().getError());
            case END ->
                RestoreChanges.end(
                        image,
                        command.getEnd().getRestoredPartitions(),
                        command.getEnd().getError());
            case COMMAND_NOT_SET -> throw new IllegalArgumentException("the entry has no command");
        };
    }

    private static RestoreCommand.Topic encode(Topic topic) {
        RestoreCommand.Topic.Builder out = RestoreCommand.Topic.newBuilder()
                .setRow(MetadataCodec.topicRow(topic).toBuilder().clearPartitions())
                .setEpochBase(topic.partitions().get(0).chain().get(0).epochBase());
        topic.partitions().forEach(one -> out.addKeyLows(one.keys().low()).addShards(one.shard()));
        return out.build();
    }

    private static Topic decode(RestoreCommand.Topic in) {
        List<Topic.Partition> partitions = new ArrayList<>();
        for (KeyRange keys : KeyRange.startingAt(in.getKeyLowsList())) {
            partitions.add(new Topic.Partition(
                    keys, List.of(), List.of(new Topic.Link(in.getShards(partitions.size()), 0, in.getEpochBase()))));
        }
        return MetadataCodec.topic(in.getRow()).withPartitions(partitions);
    }
}
