package io.millrace.mirror.control;

import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourceSettings;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the controller has found out about a link in its last round. It is shown to operators, and is not stored. Immutable.
 *
 * @param problem why the whole link does not work; empty: it does
 * @param source null: it has not responded yet
 * @param problems of single topics, by their names at the source
 * @param settings by the names of topics at the source
 * @param groups null: they have not been read
 * @param positionsMillis when all group offsets were last copied, or else when the controller began
 */
record LinkView(
        String problem,
        @Nullable SourceCluster source,
        Map<String, String> problems,
        Map<String, SourceSettings> settings,
        @Nullable GroupSides groups,
        long positionsMillis,
        SourceEnds ends) {
    LinkView {
        problems = Map.copyOf(problems);
        settings = Map.copyOf(settings);
    }

    static LinkView initial(long nowMillis) {
        return new LinkView("", null, Map.of(), Map.of(), null, nowMillis, SourceEnds.NONE);
    }

    LinkView withProblem(String next) {
        return new LinkView(next, source, problems, settings, groups, positionsMillis, ends);
    }

    LinkView withTopics(
            SourceCluster cluster, Map<String, String> nextProblems, Map<String, SourceSettings> nextSettings) {
        return new LinkView(problem, cluster, nextProblems, nextSettings, groups, positionsMillis, ends);
    }

    LinkView withGroups(@Nullable GroupSides next, long copiedMillis) {
        return new LinkView(problem, source, problems, settings, next, copiedMillis, ends);
    }

    LinkView withEnds(SourceEnds next) {
        return new LinkView(problem, source, problems, settings, groups, positionsMillis, next);
    }
}
