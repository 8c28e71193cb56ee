package io.millrace.broker.rpc.admin;

import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.v1.CreateNamespaceRequest;
import io.millrace.v1.CreateNamespaceResponse;
import io.millrace.v1.DeleteNamespaceRequest;
import io.millrace.v1.DeleteNamespaceResponse;
import io.millrace.v1.ListNamespacesRequest;
import io.millrace.v1.ListNamespacesResponse;
import io.millrace.v1.NamespaceServiceGrpc;
import java.util.function.ToIntFunction;

/** The gRPC service for namespaces. It only translates between messages and the core. */
public final class NamespaceService extends NamespaceServiceGrpc.NamespaceServiceImplBase {
    private final NamespaceAdmin namespaces;
    private final ToIntFunction<Caller> groups;
    private final Errors errors;

    /**
     * @param groups counts the groups of a caller's namespace, at all brokers, and throws if it has an active transaction
     */
    public NamespaceService(NamespaceAdmin namespaces, ToIntFunction<Caller> groups, Errors errors) {
        this.namespaces = namespaces;
        this.groups = groups;
        this.errors = errors;
    }

    @Override
    public void createNamespace(CreateNamespaceRequest request, StreamObserver<CreateNamespaceResponse> responses) {
        Unary.answer(responses, errors, () -> {
            namespaces.create(Callers.current(), new Namespace(request.getName()));
            return CreateNamespaceResponse.getDefaultInstance();
        });
    }

    @Override
    public void listNamespaces(ListNamespacesRequest request, StreamObserver<ListNamespacesResponse> responses) {
        Unary.answer(responses, errors, () -> {
            Caller caller = Callers.current();
            ListNamespacesResponse.Builder response = ListNamespacesResponse.newBuilder()
                    .setCurrent(caller.namespace().name());
            namespaces
                    .list(caller)
                    .forEach(one -> response.addNamespacesBuilder()
                            .setName(one.namespace().name())
                            .setTopics(one.topics())
                            .setQueues(one.queues()));
            return response.build();
        });
    }

    @Override
    public void deleteNamespace(DeleteNamespaceRequest request, StreamObserver<DeleteNamespaceResponse> responses) {
        Unary.answer(responses, errors, () -> {
            namespaces.delete(Callers.current(), new Namespace(request.getName()), groups);
            return DeleteNamespaceResponse.getDefaultInstance();
        });
    }
}
