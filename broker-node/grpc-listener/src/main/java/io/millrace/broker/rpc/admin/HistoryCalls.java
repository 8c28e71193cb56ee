package io.millrace.broker.rpc.admin;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.ops.History;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.v1.HistorySeries;
import io.millrace.v1.ReadHistoryRequest;
import io.millrace.v1.ReadHistoryResponse;
import java.util.HashSet;
import java.util.Set;

/** Executes the calls that read this broker's recent metrics. Thread safe. */
public record HistoryCalls(History history, int brokerId) {
    ReadHistoryResponse read(ReadHistoryRequest request) {
        AdminService.requireAtMost(AdminService.MAX_KEYS, request.getFiguresCount(), "figures", "");
        AdminService.requireAtMost(AdminService.MAX_ITEMS, request.getOfCount(), "of", "");
        // Set.copyOf takes quadratic time for names with the same hash code.
        Set<String> figures = new HashSet<>(request.getFiguresList());
        Set<String> of = new HashSet<>(request.getOfList());
        Caller caller = Callers.current();
        boolean seesAll = caller.may(Operation.MONITOR, Resource.CLUSTER);
        History.Look look = history.look(
                caller,
                name -> (seesAll || sees(caller, name))
                        && (figures.isEmpty() || figures.contains(name.figure()))
                        && (of.isEmpty() || of.contains(name.of().name())),
                request.getSamples());
        ReadHistoryResponse.Builder response = ReadHistoryResponse.newBuilder()
                .setBroker(brokerId)
                .setNewestMillis(look.newestMillis())
                .setStepMillis((int) History.STEP.toMillis());
        for (History.Series series : look.series()) {
            HistorySeries.Builder one = response.addSeriesBuilder()
                    .setFigure(series.name().figure())
                    .setOf(series.name().of().name());
            for (double value : series.values()) {
                one.addValues(value);
            }
        }
        return response.build();
    }

    /** Whether the caller may describe the topic, group or queue of a series. */
    private static boolean sees(Caller caller, History.Name name) {
        String kind = name.figure().substring(0, Math.max(0, name.figure().indexOf('.')));
        return !name.of().name().isEmpty()
                && switch (kind) {
                    case "topic" ->
                        caller.may(Operation.DESCRIBE, Resource.topic(name.of().name()));
                    case "group" ->
                        caller.may(Operation.DESCRIBE, Resource.group(name.of().name()));
                    case "queue" ->
                        caller.may(Operation.DESCRIBE, Resource.queue(name.of().name()));
                    default -> false;
                };
    }
}
