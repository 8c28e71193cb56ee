package io.millrace.management.wire;

import io.millrace.management.BindingDefinition;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ImportReport;
import io.millrace.management.QueueDefinition;
import io.millrace.management.QueueStatistics;
import io.millrace.management.QueueStatus;
import io.millrace.v1.AmqpQueueInfo;
import io.millrace.v1.AmqpQueueStatistics;
import io.millrace.v1.BindingInfo;
import io.millrace.v1.ExchangeInfo;
import io.millrace.v1.ImportDefinitionsResponse;
import io.millrace.v1.MessageRate;
import java.util.List;
import java.util.Set;

/** Converts exchanges, bindings, queues and import reports. Pure. */
public final class DefinitionWire {
    private DefinitionWire() {}

    public static ExchangeInfo encode(ExchangeDefinition exchange) {
        return ExchangeInfo.newBuilder()
                .setName(exchange.name())
                .setType(exchange.type())
                .setDurable(exchange.durable())
                .setAutoDelete(exchange.autoDelete())
                .setInternal(exchange.internal())
                .addAllArguments(TableWire.encode(exchange.arguments()))
                .build();
    }

    public static BindingInfo encode(BindingDefinition binding) {
        return BindingInfo.newBuilder()
                .setSource(binding.source())
                .setDestination(binding.destination())
                .setToExchange(!binding.isToQueue())
                .setRoutingKey(binding.routingKey())
                .addAllArguments(TableWire.encode(binding.arguments()))
                .build();
    }

    public static AmqpQueueInfo encode(QueueStatus status) {
        QueueDefinition queue = status.queue();
        AmqpQueueInfo.Builder wire = AmqpQueueInfo.newBuilder()
                .setName(queue.name())
                .setDurable(queue.durable())
                .setAutoDelete(queue.autoDelete())
                .addAllArguments(TableWire.encode(queue.arguments()))
                .addAllPolicyArguments(queue.policyArguments())
                .setExclusive(queue.kind() == QueueDefinition.Kind.EXCLUSIVE)
                .setNativeQueue(queue.kind() == QueueDefinition.Kind.NATIVE);
        QueueStatistics statistics = status.statistics();
        return (statistics == null ? wire : wire.setStatistics(encode(statistics))).build();
    }

    public static AmqpQueueStatistics encode(QueueStatistics statistics) {
        return AmqpQueueStatistics.newBuilder()
                .setLeader(statistics.leader())
                .setReady(statistics.ready())
                .setDead(statistics.dead())
                .setOldestMillis(statistics.oldestMillis())
                .setHeldMillis(statistics.heldMillis())
                .setUnacked(statistics.unacked())
                .setConsumers(statistics.consumers())
                .setPublished(encode(statistics.published()))
                .setDelivered(encode(statistics.delivered()))
                .setRedelivered(encode(statistics.redelivered()))
                .setAcked(encode(statistics.acked()))
                .build();
    }

    static MessageRate encode(QueueStatistics.Rate rate) {
        return MessageRate.newBuilder()
                .setTotal(rate.total())
                .setPerSecond(rate.perSecond())
                .build();
    }

    public static ImportDefinitionsResponse encode(ImportReport report) {
        ImportDefinitionsResponse.Builder wire = ImportDefinitionsResponse.newBuilder()
                .setNamespaces(report.namespaces())
                .setExchanges(report.exchanges())
                .setQueues(report.queues())
                .setBindings(report.bindings())
                .setCreated(report.created())
                .setTopics(report.topics())
                .setPolicies(report.policies())
                .setDroppedMessages(report.droppedMessages())
                .addAllStartProblems(report.startProblems());
        for (ImportReport.Skipped item : report.skipped()) {
            wire.addSkippedBuilder()
                    .setKind(item.kind())
                    .setVhost(item.vhost())
                    .setName(item.name())
                    .setReason(item.reason())
                    .setFailure(item.isFailure());
        }
        return wire.build();
    }

    public static ExchangeDefinition decode(ExchangeInfo wire) {
        return new ExchangeDefinition(
                wire.getName(),
                wire.getType(),
                wire.getDurable(),
                wire.getAutoDelete(),
                wire.getInternal(),
                TableWire.decode(wire.getArgumentsList()));
    }

    public static BindingDefinition decode(BindingInfo wire) {
        return new BindingDefinition(
                wire.getSource(),
                wire.getDestination(),
                !wire.getToExchange(),
                wire.getRoutingKey(),
                TableWire.decode(wire.getArgumentsList()));
    }

    public static QueueStatus decode(AmqpQueueInfo wire) {
        QueueDefinition queue = new QueueDefinition(
                wire.getName(),
                wire.getDurable(),
                wire.getAutoDelete(),
                kind(wire),
                TableWire.decode(wire.getArgumentsList()),
                Set.copyOf(wire.getPolicyArgumentsList()));
        return new QueueStatus(queue, wire.hasStatistics() ? decode(wire.getStatistics()) : null);
    }

    public static QueueStatistics decode(AmqpQueueStatistics wire) {
        return new QueueStatistics(
                wire.getLeader(),
                wire.getReady(),
                wire.getUnacked(),
                wire.getConsumers(),
                decode(wire.getPublished()),
                decode(wire.getDelivered()),
                decode(wire.getRedelivered()),
                decode(wire.getAcked()),
                wire.getDead(),
                wire.getOldestMillis(),
                wire.getHeldMillis());
    }

    static QueueStatistics.Rate decode(MessageRate wire) {
        return new QueueStatistics.Rate(wire.getTotal(), wire.getPerSecond());
    }

    public static ImportReport decode(ImportDefinitionsResponse wire) {
        List<ImportReport.Skipped> skipped = wire.getSkippedList().stream()
                .map(item -> new ImportReport.Skipped(
                        item.getKind(), item.getVhost(), item.getName(), item.getReason(), item.getFailure()))
                .toList();
        return new ImportReport(
                wire.getNamespaces(),
                wire.getExchanges(),
                wire.getQueues(),
                wire.getBindings(),
                wire.getCreated(),
                skipped,
                wire.getTopics(),
                wire.getPolicies(),
                wire.getDroppedMessages(),
                List.copyOf(wire.getStartProblemsList()));
    }

    private static QueueDefinition.Kind kind(AmqpQueueInfo wire) {
        if (wire.getNativeQueue()) {
            return QueueDefinition.Kind.NATIVE;
        }
        return wire.getExclusive() ? QueueDefinition.Kind.EXCLUSIVE : QueueDefinition.Kind.SHARED;
    }
}
