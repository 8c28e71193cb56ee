package io.millrace.cli.definitions;

import io.millrace.client.MillraceClient;
import io.millrace.management.DefinitionsScope;
import picocli.CommandLine.Option;

/** Selects the namespaces of an export or an import. */
final class ScopeOption {
    @Option(
            names = "--all-namespaces",
            description = "Cover all namespaces (virtual hosts). This is the default, unless --namespace,"
                    + " MILLRACE_NAMESPACE or the context selects one.")
    private boolean all;

    DefinitionsScope of(MillraceClient client) {
        return all || client.config().namespace().isEmpty() ? DefinitionsScope.CLUSTER : DefinitionsScope.NAMESPACE;
    }
}
