package io.millrace.cli.quota;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Quotas;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "unset",
        header = "Remove quotas from a namespace or user.",
        description = "The default, '*', then applies if there is one. Requires an administrator.",
        footer = {"", "Examples:", "  millrace quota unset namespace acme bytes-in", "  millrace quota unset user alice"
        })
final class QuotaUnsetCommand extends QuotaChange {
    @Parameters(index = "2..*", paramLabel = "QUOTA", description = "Any of ${COMPLETION-CANDIDATES}. Default: all.")
    private List<Quotas.Kind> kinds = new ArrayList<>();

    @Override
    protected ExitCode run(MillraceClient client) {
        client.admin()
                .quotas()
                .unset(entity, name, kinds.isEmpty() ? EnumSet.allOf(Quotas.Kind.class) : EnumSet.copyOf(kinds));
        String removed = kinds.stream().map(Quotas.Kind::toString).collect(Collectors.joining(", "));
        print("unset " + (kinds.isEmpty() ? "all quotas" : removed) + " of " + entity + " " + name);
        return ExitCode.OK;
    }
}
