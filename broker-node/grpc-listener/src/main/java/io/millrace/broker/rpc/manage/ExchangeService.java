package io.millrace.broker.rpc.manage;

import com.google.protobuf.ByteString;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.manage.Definitions;
import io.millrace.broker.manage.Management;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.rpc.call.AnswerMemory;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.PooledCalls;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.MessageRequest;
import io.millrace.management.QueueDefinition;
import io.millrace.management.QueueStatistics;
import io.millrace.management.QueueStatus;
import io.millrace.management.wire.DefinitionWire;
import io.millrace.management.wire.MessageWire;
import io.millrace.management.wire.RouteWire;
import io.millrace.v1.BindRequest;
import io.millrace.v1.BindResponse;
import io.millrace.v1.DeclareAmqpQueueRequest;
import io.millrace.v1.DeclareAmqpQueueResponse;
import io.millrace.v1.DeclareExchangeRequest;
import io.millrace.v1.DeclareExchangeResponse;
import io.millrace.v1.DeleteAmqpQueueRequest;
import io.millrace.v1.DeleteAmqpQueueResponse;
import io.millrace.v1.DeleteExchangeRequest;
import io.millrace.v1.DeleteExchangeResponse;
import io.millrace.v1.DescribeExchangeRequest;
import io.millrace.v1.DescribeExchangeResponse;
import io.millrace.v1.ExchangeServiceGrpc;
import io.millrace.v1.ExportDefinitionsRequest;
import io.millrace.v1.ExportDefinitionsResponse;
import io.millrace.v1.GetMessagesRequest;
import io.millrace.v1.GetMessagesResponse;
import io.millrace.v1.ImportDefinitionsRequest;
import io.millrace.v1.ImportDefinitionsResponse;
import io.millrace.v1.ListAmqpQueuesRequest;
import io.millrace.v1.ListAmqpQueuesResponse;
import io.millrace.v1.ListBindingsRequest;
import io.millrace.v1.ListBindingsResponse;
import io.millrace.v1.ListExchangesRequest;
import io.millrace.v1.ListExchangesResponse;
import io.millrace.v1.ListUnroutableRequest;
import io.millrace.v1.ListUnroutableResponse;
import io.millrace.v1.PublishMessageRequest;
import io.millrace.v1.PublishMessageResponse;
import io.millrace.v1.PurgeAmqpQueueRequest;
import io.millrace.v1.PurgeAmqpQueueResponse;
import io.millrace.v1.TestRouteRequest;
import io.millrace.v1.TestRouteResponse;
import io.millrace.v1.UnbindRequest;
import io.millrace.v1.UnbindResponse;
import java.util.List;
import java.util.Map;

/** The gRPC service for exchanges, AMQP queues and definitions. It only translates between messages and the core. */
public final class ExchangeService extends ExchangeServiceGrpc.ExchangeServiceImplBase {
    private final Messaging messaging;
    private final Definitions definitions;
    private final PooledCalls calls;

    public ExchangeService(Management management, Messaging messaging, Errors errors) {
        this.messaging = messaging;
        this.definitions = management.definitions(messaging);
        this.calls = new PooledCalls(management.executor(), errors);
    }

    @Override
    public void listExchanges(ListExchangesRequest request, StreamObserver<ListExchangesResponse> responses) {
        calls.answer(
                responses,
                caller -> ListExchangesResponse.newBuilder()
                        .addAllExchanges(messaging.exchanges(caller).stream()
                                .map(DefinitionWire::encode)
                                .toList())
                        .build());
    }

    @Override
    public void describeExchange(DescribeExchangeRequest request, StreamObserver<DescribeExchangeResponse> responses) {
        calls.answer(
                responses,
                caller -> DescribeExchangeResponse.newBuilder()
                        .setExchange(DefinitionWire.encode(messaging.exchange(caller, request.getName())))
                        .build());
    }

    @Override
    public void declareExchange(DeclareExchangeRequest request, StreamObserver<DeclareExchangeResponse> responses) {
        calls.answer(
                responses,
                caller -> DeclareExchangeResponse.newBuilder()
                        .setCreated(messaging.declareExchange(caller, DefinitionWire.decode(request.getExchange())))
                        .build());
    }

    @Override
    public void deleteExchange(DeleteExchangeRequest request, StreamObserver<DeleteExchangeResponse> responses) {
        calls.answer(responses, caller -> {
            messaging.deleteExchange(caller, request.getName(), request.getIfUnused());
            return DeleteExchangeResponse.getDefaultInstance();
        });
    }

    @Override
    public void listBindings(ListBindingsRequest request, StreamObserver<ListBindingsResponse> responses) {
        calls.answer(
                responses,
                caller -> ListBindingsResponse.newBuilder()
                        .addAllBindings(messaging.bindings(caller).stream()
                                .filter(binding ->
                                        !request.hasSource() || binding.source().equals(request.getSource()))
                                .filter(binding -> !request.hasQueue()
                                        || (binding.isToQueue()
                                                && binding.destination().equals(request.getQueue())))
                                .map(DefinitionWire::encode)
                                .toList())
                        .build());
    }

    @Override
    public void bind(BindRequest request, StreamObserver<BindResponse> responses) {
        calls.answer(
                responses,
                caller -> BindResponse.newBuilder()
                        .setCreated(messaging.bind(caller, DefinitionWire.decode(request.getBinding())))
                        .build());
    }

    @Override
    public void unbind(UnbindRequest request, StreamObserver<UnbindResponse> responses) {
        calls.answer(
                responses,
                caller -> UnbindResponse.newBuilder()
                        .setRemoved(messaging.unbind(caller, DefinitionWire.decode(request.getBinding())))
                        .build());
    }

    @Override
    public void publishMessage(PublishMessageRequest request, StreamObserver<PublishMessageResponse> responses) {
        calls.answer(
                responses,
                caller -> PublishMessageResponse.newBuilder()
                        .setRouted(messaging.publish(caller, MessageWire.decode(request.getMessage())))
                        .build());
    }

    @Override
    public void testRoute(TestRouteRequest request, StreamObserver<TestRouteResponse> responses) {
        calls.answer(
                responses,
                caller -> RouteWire.encode(messaging.testRoute(caller, MessageWire.decode(request.getMessage()))));
    }

    @Override
    public void listUnroutable(ListUnroutableRequest request, StreamObserver<ListUnroutableResponse> responses) {
        calls.answer(
                responses, caller -> RouteWire.encode(messaging.unroutable(caller, Deadlines.partialResultTimeout())));
    }

    @Override
    public void listAmqpQueues(ListAmqpQueuesRequest request, StreamObserver<ListAmqpQueuesResponse> responses) {
        calls.answer(responses, caller -> {
            List<QueueDefinition> queues =
                    request.hasName() ? List.of(messaging.queue(caller, request.getName())) : messaging.queues(caller);
            Map<String, QueueStatistics> statistics = messaging.statistics(
                    caller, queues.stream().map(QueueDefinition::name).toList(), Deadlines.partialResultTimeout());
            ListAmqpQueuesResponse.Builder response = ListAmqpQueuesResponse.newBuilder();
            for (QueueDefinition queue : queues) {
                response.addQueues(DefinitionWire.encode(new QueueStatus(queue, statistics.get(queue.name()))));
            }
            return response.build();
        });
    }

    @Override
    public void declareAmqpQueue(DeclareAmqpQueueRequest request, StreamObserver<DeclareAmqpQueueResponse> responses) {
        calls.answer(responses, caller -> {
            QueueDefinition queue = DefinitionWire.decode(request.getQueue()).queue();
            return DeclareAmqpQueueResponse.newBuilder()
                    .setCreated(messaging.declareQueue(caller, queue))
                    .build();
        });
    }

    @Override
    public void deleteAmqpQueue(DeleteAmqpQueueRequest request, StreamObserver<DeleteAmqpQueueResponse> responses) {
        calls.answer(responses, caller -> {
            long ready = messaging.deleteQueue(caller, request.getName(), request.getIfUnused(), request.getIfEmpty());
            return DeleteAmqpQueueResponse.newBuilder().setMessages(ready).build();
        });
    }

    @Override
    public void purgeAmqpQueue(PurgeAmqpQueueRequest request, StreamObserver<PurgeAmqpQueueResponse> responses) {
        calls.answer(
                responses,
                caller -> PurgeAmqpQueueResponse.newBuilder()
                        .setMessages(messaging.purge(caller, request.getName()))
                        .build());
    }

    @Override
    public void getMessages(GetMessagesRequest request, StreamObserver<GetMessagesResponse> responses) {
        calls.answer(responses, caller -> {
            // A response that is refused after the messages were acked would lose them.
            AnswerMemory.reserve(MessageRequest.MAX_BYTES, "Increase limits.bytes-in-flight.");
            return GetMessagesResponse.newBuilder()
                    .addAllMessages(messaging.get(caller, MessageWire.decode(request)).stream()
                            .map(MessageWire::encode)
                            .toList())
                    .build();
        });
    }

    @Override
    public void exportDefinitions(
            ExportDefinitionsRequest request, StreamObserver<ExportDefinitionsResponse> responses) {
        calls.answer(responses, caller -> {
            byte[] json = definitions.export(caller, scope(request.getAllNamespaces()));
            return ExportDefinitionsResponse.newBuilder()
                    .setJsonBytes(ByteString.copyFrom(json))
                    .build();
        });
    }

    @Override
    public void importDefinitions(
            ImportDefinitionsRequest request, StreamObserver<ImportDefinitionsResponse> responses) {
        calls.answer(responses, caller -> {
            byte[] json = request.getJsonBytes().toByteArray();
            DefinitionsScope scope = scope(request.getAllNamespaces());
            return DefinitionWire.encode(
                    request.getDryRun()
                            ? definitions.preview(caller, scope, json)
                            : definitions.apply(caller, scope, json));
        });
    }

    private static DefinitionsScope scope(boolean allNamespaces) {
        return allNamespaces ? DefinitionsScope.CLUSTER : DefinitionsScope.NAMESPACE;
    }
}
