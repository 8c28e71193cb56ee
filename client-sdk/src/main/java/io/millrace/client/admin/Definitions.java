package io.millrace.client.admin;

import static io.millrace.v1.ExchangeServiceGrpc.getExportDefinitionsMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getImportDefinitionsMethod;

import io.millrace.client.MillraceException;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.ImportReport;
import io.millrace.management.wire.DefinitionWire;
import io.millrace.v1.ExportDefinitionsRequest;
import io.millrace.v1.ImportDefinitionsRequest;

/**
 * Exports and imports exchanges, queues and bindings in the JSON format of RabbitMQ. Thread safe. Each call blocks for
 * at most the client's request timeout and throws a {@link MillraceException} on failure.
 */
public final class Definitions {
    private final UnaryCalls brokers;

    Definitions(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /** Returns the definitions that the client may describe. */
    public String exportJson(DefinitionsScope scope) {
        var request = ExportDefinitionsRequest.newBuilder()
                .setAllNamespaces(scope == DefinitionsScope.CLUSTER)
                .build();
        return brokers.call(Unary.of(getExportDefinitionsMethod()), request).getJson();
    }

    /**
     * Creates what the definitions contain, and replaces policies, which can drop messages. An item that fails does not
     * stop the import, so check {@link ImportReport#hasFailures}. An import is safe to repeat.
     */
    public ImportReport importJson(String json, DefinitionsScope scope) {
        return send(json, scope, false);
    }

    /** Returns what {@link #importJson} would report unless it reaches a limit or a quota. Changes nothing. */
    public ImportReport previewJson(String json, DefinitionsScope scope) {
        return send(json, scope, true);
    }

    private ImportReport send(String json, DefinitionsScope scope, boolean isDryRun) {
        var request = ImportDefinitionsRequest.newBuilder()
                .setJson(json)
                .setDryRun(isDryRun)
                .setAllNamespaces(scope == DefinitionsScope.CLUSTER)
                .build();
        return DefinitionWire.decode(brokers.call(Unary.of(getImportDefinitionsMethod()), request));
    }
}
