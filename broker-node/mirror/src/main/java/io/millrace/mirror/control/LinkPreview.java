package io.millrace.mirror.control;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.mirror.copy.SourceSample;
import io.millrace.mirror.source.Answers;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader;
import io.millrace.mirror.source.SourceSettings;
import io.millrace.mirror.source.SourceTopic;
import io.millrace.v1.LinkDescription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Describes what a new link would copy. Reads the source and this cluster, and changes neither. Blocks. */
public record LinkPreview(LinkServices services, LinkEntry link) {
    /** @param isDryRun also reads a sample of the records, and the ACLs */
    public LinkDescription describe(boolean isDryRun) {
        // Without a cluster id, a Millrace source does not record the link as a reader of its topics.
        try (MirrorSource source = services.sources()
                .open(link.source(), LinkQuery.newBuilder().setLink(link.name()).build())) {
            LinkPlan listed = new LinkPlan(link, services.image(), source.cluster());
            LinkPlan plan = listed.withNamed(source::topics);
            List<SourceTopic> topics = plan.pending();
            Answers<String, SourceSettings> settings = source.settings(Lists.transform(topics, SourceTopic::name));
            Answers<SourcePartition, MirrorSource.Bounds> bounds = source.bounds(topics.stream()
                    .flatMap(topic -> IntStream.range(0, topic.partitions())
                            .mapToObj(number -> new SourcePartition(topic.name(), number)))
                    .toList());
            Map<String, String> problems = new HashMap<>(plan.source().problems());
            problems.putAll(settings.problems());
            bounds.problems()
                    .forEach((partition, why) -> problems.putIfAbsent(
                            partition.topic(), "partition " + partition.number() + " cannot be read: " + why));
            List<String> warnings = new ArrayList<>();
            LinkWarnings.missingSchemas(plan).ifPresent(warnings::add);
            List<String> commands = List.of();
            if (isDryRun) {
                SourceSample.Result sample = sample(source, bounds.values(), settings.values());
                sample.problems().forEach(problems::putIfAbsent);
                if (sample.unfinished() > 0) {
                    warnings.add("the time for test reads ended before " + sample.unfinished()
                            + " partition(s) were checked. Try fewer topics");
                }
                AclCommands acls = acls(source);
                commands = acls.commands();
                warnings.addAll(acls.warnings());
            }
            LinkView view = LinkView.initial(0)
                    .withTopics(plan.source(), problems, settings.values())
                    .withEnds(SourceEnds.NONE.with(bounds.values(), 0, 0));
            try {
                view = view.withGroups(
                        new GroupSurvey(services.target(), link, source, Departures.NONE)
                                .read(plan, view.ends(), GroupSurvey.Scope.ALL),
                        0);
            } catch (FaultException e) {
                warnings.add(
                        0, "the source's groups cannot be listed. " + e.fault().message());
            }
            return new LinkReport(link, view, Map.of(), 0)
                    .describe(plan.image(), new LinkPage(List.of(), plan.uncreated(), false), false).toBuilder()
                            .addAllWarnings(LinkWarnings.limited(warnings.stream()))
                            .addAllAclCommands(commands)
                            .build();
        }
    }

    private SourceSample.Result sample(
            MirrorSource source,
            Map<SourcePartition, MirrorSource.Bounds> bounds,
            Map<String, SourceSettings> settings) {
        try (SourceReader reader = source.reader()) {
            return new SourceSample(reader, services.sources().configs().maxBatchBytes(), services.nanos())
                    .read(
                            bounds,
                            Maps.filterValues(settings, SourceSettings::allowsLargerBatches)
                                    .keySet());
        }
    }

    private AclCommands acls(MirrorSource source) {
        try {
            return AclCommands.of(source.rules(link.namespace()), link.prefix());
        } catch (FaultException e) {
            return new AclCommands(
                    List.of(),
                    List.of("the source's ACLs are not shown. " + e.fault().message()));
        }
    }
}
