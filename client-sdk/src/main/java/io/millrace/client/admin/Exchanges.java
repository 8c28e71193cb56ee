package io.millrace.client.admin;

import static io.millrace.v1.ExchangeServiceGrpc.getBindMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getDeclareExchangeMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getDeleteExchangeMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getDescribeExchangeMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getListBindingsMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getListExchangesMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getListUnroutableMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getPublishMessageMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getTestRouteMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getUnbindMethod;

import io.millrace.client.MillraceException;
import io.millrace.client.cluster.ChangePlans;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.management.BindingDefinition;
import io.millrace.management.ChangeImpact;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ExchangeMessage;
import io.millrace.management.RouteReport;
import io.millrace.management.UnroutableCount;
import io.millrace.management.wire.DefinitionWire;
import io.millrace.management.wire.MessageWire;
import io.millrace.management.wire.RouteWire;
import io.millrace.v1.BindRequest;
import io.millrace.v1.DeclareExchangeRequest;
import io.millrace.v1.DeleteExchangeRequest;
import io.millrace.v1.DescribeExchangeRequest;
import io.millrace.v1.ListBindingsRequest;
import io.millrace.v1.ListExchangesRequest;
import io.millrace.v1.ListUnroutableRequest;
import io.millrace.v1.PlanChangeRequest;
import io.millrace.v1.PublishMessageRequest;
import io.millrace.v1.TestRouteRequest;
import io.millrace.v1.UnbindRequest;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Manages the exchanges and bindings of AMQP clients. Thread safe. Each call blocks for at most the client's request
 * timeout and throws a {@link MillraceException} on failure.
 */
public final class Exchanges {
    private final UnaryCalls brokers;

    Exchanges(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /** Returns the exchanges that the client may describe, sorted by name. The default exchange has an empty name. */
    public List<ExchangeDefinition> list() {
        return brokers
                .call(Unary.of(getListExchangesMethod()), ListExchangesRequest.getDefaultInstance())
                .getExchangesList()
                .stream()
                .map(DefinitionWire::decode)
                .toList();
    }

    public ExchangeDefinition describe(String name) {
        var request = DescribeExchangeRequest.newBuilder().setName(name).build();
        return DefinitionWire.decode(
                brokers.call(Unary.of(getDescribeExchangeMethod()), request).getExchange());
    }

    /** Creates an exchange. Returns false if an equivalent one exists, and fails if a different one has the name. */
    public boolean declare(ExchangeDefinition exchange) {
        var request = DeclareExchangeRequest.newBuilder()
                .setExchange(DefinitionWire.encode(exchange))
                .build();
        return brokers.call(Unary.of(getDeclareExchangeMethod()), request).getCreated();
    }

    /**
     * Deletes an exchange with its bindings.
     *
     * @param ifUnused fail if it is the source of a binding
     */
    public void delete(String name, boolean ifUnused) {
        var request = DeleteExchangeRequest.newBuilder()
                .setName(name)
                .setIfUnused(ifUnused)
                .build();
        var _ = brokers.call(Unary.of(getDeleteExchangeMethod()), request);
    }

    /** Returns what {@link #delete} would do, and changes nothing. */
    public ChangeImpact planDelete(String name, boolean ifUnused) {
        return new ChangePlans(brokers)
                .plan(PlanChangeRequest.newBuilder()
                        .setDeleteExchange(
                                DeleteExchangeRequest.newBuilder().setName(name).setIfUnused(ifUnused)));
    }

    /** Returns the bindings that the client may describe, without the implicit ones of the default exchange. */
    public List<BindingDefinition> bindings() {
        return bindings(ListBindingsRequest.getDefaultInstance());
    }

    /** Returns the bindings by which one exchange routes. */
    public List<BindingDefinition> bindings(String source) {
        return bindings(ListBindingsRequest.newBuilder().setSource(source).build());
    }

    private List<BindingDefinition> bindings(ListBindingsRequest request) {
        return brokers.call(Unary.of(getListBindingsMethod()), request).getBindingsList().stream()
                .map(DefinitionWire::decode)
                .toList();
    }

    /** Returns the bindings that lead to one queue. */
    public List<BindingDefinition> bindingsTo(String queue) {
        return bindings(ListBindingsRequest.newBuilder().setQueue(queue).build());
    }

    /** Adds a binding. Returns false if it exists. */
    public boolean bind(BindingDefinition binding) {
        var request = BindRequest.newBuilder()
                .setBinding(DefinitionWire.encode(binding))
                .build();
        return brokers.call(Unary.of(getBindMethod()), request).getCreated();
    }

    /** Removes a binding. Returns false if it does not exist. */
    public boolean unbind(BindingDefinition binding) {
        var request = UnbindRequest.newBuilder()
                .setBinding(DefinitionWire.encode(binding))
                .build();
        return brokers.call(Unary.of(getUnbindMethod()), request).getRemoved();
    }

    /** Returns what {@link #unbind} would do, and changes nothing. */
    public ChangeImpact planUnbind(BindingDefinition binding) {
        return new ChangePlans(brokers)
                .plan(PlanChangeRequest.newBuilder()
                        .setUnbind(UnbindRequest.newBuilder().setBinding(DefinitionWire.encode(binding))));
    }

    /** Routes a message, and waits until all its queues have stored it. Returns false if it was routed to none. */
    public boolean publish(ExchangeMessage message) {
        var request = PublishMessageRequest.newBuilder()
                .setMessage(MessageWire.encode(message))
                .build();
        return brokers.call(Unary.of(getPublishMessageMethod()), request).getRouted();
    }

    /** Returns how a message would be routed, without publishing it. */
    public RouteReport testRoute(String exchange, String routingKey, Map<String, @Nullable Object> properties) {
        var request = TestRouteRequest.newBuilder()
                .setMessage(MessageWire.encode(new ExchangeMessage(exchange, routingKey, properties, new byte[0])))
                .build();
        return RouteWire.decode(brokers.call(Unary.of(getTestRouteMethod()), request));
    }

    /** Returns the numbers of published messages that reached no queue. */
    public UnroutableCount.Listing unroutable() {
        return RouteWire.decode(
                brokers.call(Unary.of(getListUnroutableMethod()), ListUnroutableRequest.getDefaultInstance()));
    }
}
