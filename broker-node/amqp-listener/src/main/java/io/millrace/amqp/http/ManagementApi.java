package io.millrace.amqp.http;

import com.google.protobuf.ByteString;
import io.millrace.amqp.server.AmqpLogins;
import io.millrace.broker.access.Caller;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.http.HttpApi;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.manage.JsonValues;
import io.millrace.broker.manage.Management;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.manage.Policies;
import io.millrace.error.Fault;
import io.millrace.management.MessageRequest;
import io.millrace.management.PolicyDefinition;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.ToIntFunction;

/** The part of RabbitMQ's management HTTP API that tools use. It has the logins of the AMQP port. Thread safe. */
public final class ManagementApi implements HttpApi {

    /** More than the largest get needs if every byte is escaped, so that acked messages are always returned. */
    private static final int MAX_RESPONSE_BYTES = 48 << 20;

    private final AmqpLogins logins;
    private final ApiRoutes routes;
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
        this.logins = new AmqpLogins(core.clientLogins());
        this.routes = new ApiRoutes(core.namespaces());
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
    public String title() {
        return "management API";
    }

    @Override
    public boolean isAnonymous(HttpCall call) {
        return false;
    }

    @Override
    public CompletableFuture<Caller> login(String name, String password, InetAddress address) {
        return logins.login(name, password, address);
    }

    @Override
    public Executor executor(HttpCall call, Caller caller) {
        return executor;
    }

    /** The response to a get may contain messages that their queue no longer has, so it must not fail for lack of memory. */
    @Override
    public long reservedBytes(HttpCall call) {
        return call.method().equals("POST") && call.path().matches("(?s).*/get/?") ? MessageRequest.MAX_BYTES : 0;
    }

    @Override
    public Response answer(HttpCall call, Caller caller, byte[] body) {
        ApiResponse response = routes.answer(call, caller, body);
        response.headers().forEach(call::set);
        return print(response);
    }

    @Override
    public Response error(int status, String reason) {
        return print(ApiResponse.error(status, reason));
    }

    @Override
    public Response error(Fault fault) {
        return print(ApiResponse.error(fault));
    }

    private static Response print(ApiResponse response) {
        return new Response(
                response.status(),
                "application/json",
                response.json() == null ? ByteString.EMPTY : JsonValues.print(response.json(), MAX_RESPONSE_BYTES));
    }
}
