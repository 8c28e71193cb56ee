package io.millrace.amqp.http;

import com.google.protobuf.ByteString;
import io.millrace.amqp.manage.BlockingCalls;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.http.HttpBody;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.manage.JsonValues;
import io.millrace.broker.manage.Management;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.manage.Policies;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.common.Faults;
import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.management.MessageRequest;
import io.millrace.management.PolicyDefinition;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authenticates requests, reserves their memory and answers them. No thread waits for a client. Thread safe. */
public final class ManagementApi implements Consumer<HttpCall> {
    private static final Logger LOG = LoggerFactory.getLogger(ManagementApi.class);
    private static final String JSON = "application/json";

    /** The memory of a parsed body, as a multiple of its size. */
    private static final int PARSED_FACTOR = 8;

    /** More than the largest get needs if every byte is escaped, so that acked messages are always returned. */
    private static final int MAX_RESPONSE_BYTES = 48 << 20;

    private final ApiLogins logins;
    private final ApiRoutes routes;
    private final BlockingCalls calls;
    private final Executor executor;

    /** @param ports a thread-safe view of the open ports */
    public ManagementApi(
            BrokerConfig config,
            Core core,
            Messaging messaging,
            FrontEndContext context,
            InstantSource clock,
            List<OpenPort> ports,
            ToIntFunction<Caller> groupCount) {
        Management management = core.management();
        int self = config.cluster().brokerId();
        this.logins = new ApiLogins(core.clientLogins(), config.listen().consoleHosts());
        this.routes = new ApiRoutes(core.namespaces());
        this.calls = new BlockingCalls(core.admission(), context.nanos());
        this.executor = management.executor();
        ClientEndpoints clients = new ClientEndpoints(management.clients());
        clients.addTo(routes);
        Policies policies = new Policies(core.namespaces().policies(), messaging);
        for (PolicyDefinition.Kind kind : PolicyDefinition.Kind.values()) {
            new PolicyEndpoints(policies.admin(), kind).addTo(routes);
        }
        new QueueEndpoints(messaging, policies, clients).addTo(routes);
        new ExchangeEndpoints(messaging, policies).addTo(routes);
        new BindingEndpoints(messaging).addTo(routes);
        new DefinitionEndpoints(management.definitions(messaging)).addTo(routes);
        new ClusterEndpoints(self, core, messaging, context.health(), ports).addTo(routes);
        new VhostEndpoints(core, groupCount, context.nanos()).addTo(routes);
        new HealthEndpoints(self, core, context, clock, ports).addTo(routes);
    }

    @Override
    public void accept(HttpCall call) {
        call.set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
        call.set("X-Content-Type-Options", "nosniff");
        call.set("Cache-Control", "no-store");
        String refusal = logins.refusal(call);
        if (refusal != null) {
            refuse(call, ApiResponse.error(403, refusal));
            return;
        }
        var unused = logins.check(call)
                .thenCompose(caller -> receive(call, caller))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        fail(call, Futures.unwrap(failure));
                    }
                });
    }

    private CompletableFuture<Void> receive(HttpCall call, Caller caller) {
        call.loggedIn();
        CompletableFuture<HttpBody> received = call.receive(calls.admission(), caller);
        return received.thenAcceptAsync(body -> answer(call, caller, body), executor)
                .whenComplete((done, failure) -> {
                    var unused = received.thenAccept(HttpBody::close);
                });
    }

    private void answer(HttpCall call, Caller caller, HttpBody body) {
        if (!logins.logins().isValid(caller)) { // the client decides how long its body takes
            throw Faults.failed(ErrorCode.UNAUTHENTICATED, "", "The credentials are no longer valid.");
        }
        Grant parsed = calls.admit(caller, Lane.PARSED, (long) PARSED_FACTOR * body.size() + 1);
        try (parsed) {
            if (call.method().equals("POST") && call.path().matches("(?s).*/get/?")) {
                answerReserved(call, caller, body.toArray());
            } else {
                ApiResponse response = routes.answer(call, caller, body.toArray());
                ByteString content = print(call, response);
                send(call, response.status(), content, calls.admit(caller, Lane.READ, content.size() + 1L));
            }
        }
    }

    /** Reserves the memory of the response first, because it may contain messages that their queue no longer has. */
    private void answerReserved(HttpCall call, Caller caller, byte[] body) {
        Grant memory = calls.admit(caller, Lane.READ, MessageRequest.MAX_BYTES);
        try {
            ApiResponse response = routes.answer(call, caller, body);
            send(call, response.status(), print(call, response), memory);
        } catch (RuntimeException e) {
            memory.close();
            throw e;
        }
    }

    private static void send(HttpCall call, int status, ByteString content, Grant memory) {
        memory.settle(content.size());
        memory.awaitClient(why -> call.abort());
        var unused = call.answerGranted(status, JSON, content).whenComplete((done, failure) -> memory.close());
    }

    private static ByteString print(HttpCall call, ApiResponse response) {
        response.headers().forEach(call::set);
        return response.json() == null ? ByteString.EMPTY : JsonValues.print(response.json(), MAX_RESPONSE_BYTES);
    }

    private static void refuse(HttpCall call, ApiResponse response) {
        call.answer(response.status(), JSON, print(call, response));
    }

    private static void fail(HttpCall call, Throwable failure) {
        if (failure instanceof IOException || failure instanceof RejectedExecutionException) {
            LOG.debug("Dropped a management request: {}", failure.toString());
            call.abort();
            return;
        }
        Fault fault = Waiting.faultOf(failure, "");
        if (fault.code() == ErrorCode.INTERNAL) {
            LOG.error("Unexpected error while handling a management request", failure);
        }
        refuse(call, ApiResponse.error(fault));
    }
}
