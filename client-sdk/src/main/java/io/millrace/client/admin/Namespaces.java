package io.millrace.client.admin;

import static io.millrace.v1.NamespaceServiceGrpc.getCreateNamespaceMethod;
import static io.millrace.v1.NamespaceServiceGrpc.getDeleteNamespaceMethod;
import static io.millrace.v1.NamespaceServiceGrpc.getListNamespacesMethod;

import io.millrace.client.ClientConfig;
import io.millrace.client.MillraceException;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.v1.CreateNamespaceRequest;
import io.millrace.v1.DeleteNamespaceRequest;
import io.millrace.v1.ListNamespacesRequest;
import io.millrace.v1.ListNamespacesResponse;
import java.util.List;

/**
 * Creates, lists and deletes namespaces. A client selects its own with {@link ClientConfig.Builder#namespace}. Thread
 * safe. Each call blocks for at most the client's request timeout and throws a {@link MillraceException} on failure.
 */
public final class Namespaces {
    private final UnaryCalls brokers;

    Namespaces(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /**
     * A namespace, with the number of topics and queues that the caller may describe.
     *
     * @param isCurrent whether this client uses it
     */
    public record Summary(String name, boolean isCurrent, int topics, int queues) {}

    /** Creates a namespace. Requires an administrator. */
    public void create(String name) {
        var _ = brokers.call(
                Unary.of(getCreateNamespaceMethod()),
                CreateNamespaceRequest.newBuilder().setName(name).build());
    }

    /** Returns the namespaces that the client may use, sorted by name. */
    public List<Summary> list() {
        ListNamespacesResponse response =
                brokers.call(Unary.of(getListNamespacesMethod()), ListNamespacesRequest.getDefaultInstance());
        return response.getNamespacesList().stream()
                .map(one -> new Summary(
                        one.getName(), one.getName().equals(response.getCurrent()), one.getTopics(), one.getQueues()))
                .toList();
    }

    /**
     * Deletes a namespace with its exchanges and ACLs. It must have no topics, groups or users. Requires an
     * administrator.
     */
    public void delete(String name) {
        var _ = brokers.call(
                Unary.of(getDeleteNamespaceMethod()),
                DeleteNamespaceRequest.newBuilder().setName(name).build());
    }
}
