package io.millrace.mirror.source;

import io.millrace.broker.access.Rule;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.PartitionDetails;
import io.millrace.mirror.source.MirrorSource.GroupKind;
import io.millrace.protocol.Faults;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A source that is replaced when its properties change, for example after a new password. A reader keeps the properties
 * that it was created with, so its owner replaces it after a failure. Thread safe.
 */
final class ReloadingSource implements MirrorSource {
    private final String name;
    private final Supplier<Map<String, String>> file;
    private final Function<Map<String, String>, MirrorSource> connect;
    private Map<String, String> properties = Map.of();
    private @Nullable MirrorSource current;
    private boolean isClosed;

    ReloadingSource(
            String name, Supplier<Map<String, String>> file, Function<Map<String, String>, MirrorSource> connect) {
        this.name = name;
        this.file = file;
        this.connect = connect;
    }

    private synchronized MirrorSource current() {
        if (isClosed) {
            throw Faults.failed(ErrorCode.STOPPING, SourceFiles.resource(name), "The link is stopping.");
        }
        Map<String, String> read = file.get();
        if (current == null || !read.equals(properties)) {
            disconnect();
            current = connect.apply(read);
            properties = read;
        }
        return current;
    }

    private void disconnect() {
        if (current != null) {
            current.close();
            current = null;
        }
    }

    @Override
    public SourceCluster cluster() {
        return current().cluster();
    }

    @Override
    public Answers<String, SourceSettings> settings(Collection<String> topics) {
        return current().settings(topics);
    }

    @Override
    public Map<String, List<PartitionDetails>> partitionDetails(Collection<String> topics) {
        return current().partitionDetails(topics);
    }

    @Override
    public SourceCluster topics(Collection<String> names) {
        return current().topics(names);
    }

    @Override
    public Map<String, GroupKind> groups() {
        return current().groups();
    }

    @Override
    public Answers<String, Map<SourcePartition, Committed>> shareOffsets(Collection<String> groups) {
        return current().shareOffsets(groups);
    }

    @Override
    public Answers<String, Map<String, String>> groupSettings(Predicate<String> matches) {
        return current().groupSettings(matches);
    }

    @Override
    public Answers<String, Rule> rules(Namespace namespace) {
        return current().rules(namespace);
    }

    @Override
    public Answers<String, Map<SourcePartition, Committed>> offsets(Collection<String> groups, boolean requireStable) {
        return current().offsets(groups, requireStable);
    }

    @Override
    public Answers<String, Set<String>> assignedTopics(Collection<String> groups) {
        return current().assignedTopics(groups);
    }

    @Override
    public Answers<SourcePartition, Bounds> bounds(Collection<SourcePartition> partitions) {
        return current().bounds(partitions);
    }

    @Override
    public Answers<SourcePartition, EpochEnd> epochEnds(Map<SourcePartition, Integer> epochs) {
        return current().epochEnds(epochs);
    }

    @Override
    public SourceReader reader() {
        return current().reader();
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        disconnect();
    }
}
