package io.millrace.broker.start;

import io.millrace.broker.access.Caller;
import io.millrace.broker.clean.OwnErasures;
import io.millrace.broker.config.Security;
import io.millrace.broker.config.Settings;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.frontend.ProtocolPorts;
import io.millrace.broker.http.AllowedHosts;
import io.millrace.schemas.decode.RegisteredKeys;
import io.millrace.schemas.registry.NamespaceThreads;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.rest.RegistryApi;
import java.util.List;
import java.util.concurrent.Executor;

/** The steps that start the schema registry and the erasures that decode keys with it, and open its port. */
public final class SchemaParts {
    private static final int REQUEST_THREADS = 12;
    private static final int READ_THREADS = 4;
    private static final int ID_THREADS = 4;

    private SchemaParts() {}

    public static SchemaRegistry start(Host host, ClusterRole role, CoreParts built) {
        Executor readers = host.parts().pool("schema-reads", READ_THREADS);
        SchemaRegistry registry = new SchemaRegistry(
                built.core(),
                built.router(),
                host.config().memory().schemaBytes(),
                sharedPool(host, "schemas", REQUEST_THREADS),
                readers);
        registry.publish(host.metrics());
        built.core().appends().schemas().use(registry::isKnown, registry::catchUp);
        new OwnErasures(
                        role.own().shards(),
                        host.view()::image,
                        built.core().localShards()::erasing,
                        (namespace, text) -> new RegisteredKeys(registry.read(Caller.BROKER.in(namespace)), text),
                        host.nanos())
                .register(role.router());
        return registry;
    }

    /** Returns a pool of which each namespace can occupy half. */
    private static NamespaceThreads sharedPool(Host host, String name, int threads) {
        return new NamespaceThreads(host.parts().pool(name, threads), threads / 2);
    }

    /** Opens the port of the REST API if a setting enables it. */
    static List<OpenPort> listen(Host host, Core core, FrontEndContext context, SchemaRegistry registry) {
        RegistryApi api = new RegistryApi(
                registry, core.namespaces(), core.clientLogins(), sharedPool(host, "schema-ids", ID_THREADS));
        ProtocolPorts ports = host.parts()
                .add(
                        "schema registry port",
                        new ProtocolPorts(
                                Security.resolved(host.config(), host.tls().level()),
                                core.clientLogins(),
                                core.admission(),
                                context));
        ports.listen(
                RegistryApi.PORT_NAME,
                Settings.SCHEMA_REGISTRY_PORT,
                host.config().schemaRegistry(),
                new AllowedHosts(
                        Settings.SCHEMA_REGISTRY_ALLOWED_HOSTS.key(),
                        host.config().listen().schemaRegistryHosts()),
                api);
        return ports.all();
    }
}
