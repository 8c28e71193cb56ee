package io.millrace.cli.policy;

import io.millrace.cli.command.JsonObject;
import io.millrace.client.MillraceClient;
import io.millrace.management.ChangeImpact;
import io.millrace.management.PolicyDefinition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "set",
        header = "Create or replace a policy.",
        description = "It applies to present and future AMQP queues and exchanges. Keys: max-length, max-length-bytes,"
                + " overflow, message-ttl, expires, dead-letter-exchange, dead-letter-routing-key and"
                + " alternate-exchange; for quorum queues also delivery-limit and dead-letter-strategy.",
        footer = {
            "",
            "Examples:",
            "  millrace policy set dlx '^orders' '{\"dead-letter-exchange\": \"failed\"}'",
            "  millrace policy set cap '' '{\"max-length\": 100000}' --operator --dry-run"
        })
final class PolicySetCommand extends PolicyChange {
    @Parameters(
            index = "1",
            paramLabel = "PATTERN",
            description = "Regular expression that must match a part of the name.")
    private String pattern = "";

    @Parameters(
            index = "2",
            paramLabel = "DEFINITION",
            converter = JsonObject.Converter.class,
            description = "Keys and values, as a JSON object. Times are in milliseconds.")
    private JsonObject definition = JsonObject.EMPTY;

    @Option(
            names = "--apply-to",
            paramLabel = "KIND",
            description = "One of all, queues, classic_queues, quorum_queues and exchanges. Default: ${DEFAULT-VALUE}.")
    private String applyTo = "all";

    @Option(
            names = "--priority",
            paramLabel = "N",
            description = "Only the matching policy with the highest priority applies. Default: ${DEFAULT-VALUE}.")
    private int priority;

    private PolicyDefinition policy() {
        return new PolicyDefinition(kind(), name, pattern, applyTo, priority, definition.fields());
    }

    @Override
    protected ChangeImpact plan(MillraceClient client) {
        return client.policies().planSet(policy());
    }

    @Override
    protected String change(MillraceClient client) {
        return client.policies().set(policy()) ? "created" : "replaced";
    }
}
