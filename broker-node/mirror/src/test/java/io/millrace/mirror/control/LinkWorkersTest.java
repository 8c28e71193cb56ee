package io.millrace.mirror.control;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.millrace.broker.access.Rule;
import io.millrace.broker.controller.ElectedMetadata;
import io.millrace.broker.controller.ElectedMetadata.Successor;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.TopicRetention;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.periodic.TaskScheduler;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.internal.v1.PartitionDetails;
import io.millrace.mirror.source.Answers;
import io.millrace.mirror.source.EpochEnd;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.MirrorSource.GroupKind;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourceFiles;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader;
import io.millrace.mirror.source.SourceSettings;
import io.millrace.replication.Leadership;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LinkWorkersTest {
    @TempDir
    Path directory;

    private final TaskScheduler scheduler = new TaskScheduler((task, failures) -> {});
    private final List<LinkWorker> closed = new ArrayList<>();
    private ElectedMetadata metadata;

    @BeforeEach
    void open() throws IOException {
        Files.writeString(directory.resolve(Links.LINK.source() + ".properties"), "");
        metadata = new ElectedMetadata(directory, 1, Formats.OLDEST);
        metadata.admin().changeMirrors(MirrorCommands.putLink(Links.LINK, null));
    }

    @AfterEach
    void close() {
        closed.forEach(LinkWorker::awaitEnd);
        scheduler.close();
        metadata.close();
    }

    @ParameterizedTest
    @EnumSource
    void aDeposedLeaderCreatesNoMirror(Successor successor) {
        assertRound(
                successor, Links.cluster(Links.ORDERS), image -> image.topics().size() == 1);
    }

    @ParameterizedTest
    @EnumSource
    void aDeposedLeaderDoesNotPauseTheLinkOfAReplacedSource(Successor successor) {
        assertRound(
                successor,
                new SourceCluster("another", Map.of(), Map.of()),
                image -> requireNonNull(image.links().get(Links.LINK.name())).paused());
    }

    private void assertRound(Successor successor, SourceCluster source, Predicate<ClusterImage> isDone) {
        LinkServices services = services(source);
        metadata.assertWritesOnlyInItsTerm(
                successor,
                term -> new LinkWorkers(services, term, scheduler, closed::add),
                workers -> workers.get(Links.LINK.name()).awaitFirstRound(Duration.ofSeconds(30)),
                isDone);
        assertThat(closed).as("the workers of both terms").hasSize(2);
    }

    @SuppressWarnings("NullAway") // a round does not wait for the reconciler, and has no groups to copy
    private LinkServices services(SourceCluster source) {
        LongSupplier nanos = System::nanoTime;
        Random random = new Random(1);
        Partitions partitions = new Partitions(metadata::image, id -> null, Routes.alone(1, id -> Leadership.none(1)));
        ShardCommands commands =
                new ShardCommands(partitions, 1, Router.standalone(partitions::image, nanos::getAsLong), nanos);
        TopicConfigs configs = new TopicConfigs(1 << 20, TopicRetention.defaults(Duration.ZERO, 0));
        Topics.Limits limits = new Topics.Limits(1, Placement.RANGES, 10, 10, 1 << 20);
        return new LinkServices(
                new Topics(metadata.shared(), partitions, commands, null, limits, configs, random, nanos),
                new QueueAdmin(metadata.shared(), partitions, commands, random, nanos),
                null,
                new SourceFiles(directory, options -> new EmptyTopics(source), configs, Time.system()),
                new PartitionStates(commands.router(), partitions, partition -> null),
                new TargetReads(commands.router(), partitions, configs),
                random,
                Time.system(),
                nanos);
    }

    /** A source whose topics have no records and no consumers. */
    private record EmptyTopics(SourceCluster cluster) implements MirrorSource {
        private static <K, V> Answers<K, V> each(Collection<K> keys, V value) {
            return new Answers<>(Maps.toMap(keys, key -> value), Map.of());
        }

        @Override
        public Map<String, List<PartitionDetails>> partitionDetails(Collection<String> topics) {
            return Map.of();
        }

        @Override
        public Answers<String, SourceSettings> settings(Collection<String> topics) {
            return each(topics, Links.WEEK);
        }

        @Override
        public SourceCluster topics(Collection<String> names) {
            return cluster;
        }

        @Override
        public Map<String, GroupKind> groups() {
            return Map.of();
        }

        @Override
        public Answers<String, Map<SourcePartition, Committed>> shareOffsets(Collection<String> groups) {
            return Answers.none();
        }

        @Override
        public Answers<String, Map<String, String>> groupSettings(Predicate<String> matches) {
            return Answers.none();
        }

        @Override
        public Answers<String, Rule> rules(Namespace namespace) {
            return Answers.none();
        }

        @Override
        public Answers<String, Map<SourcePartition, Committed>> offsets(
                Collection<String> groups, boolean requireStable) {
            return each(groups, Map.of());
        }

        @Override
        public Answers<String, Set<String>> assignedTopics(Collection<String> groups) {
            return each(groups, Set.of());
        }

        @Override
        public Answers<SourcePartition, Bounds> bounds(Collection<SourcePartition> partitions) {
            return each(partitions, new Bounds(0, 0, 0));
        }

        @Override
        public Answers<SourcePartition, EpochEnd> epochEnds(Map<SourcePartition, Integer> epochs) {
            throw new UnsupportedOperationException();
        }

        @Override
        public SourceReader reader() {
            throw new UnsupportedOperationException();
        }

        @Override
        public void close() {}
    }
}
