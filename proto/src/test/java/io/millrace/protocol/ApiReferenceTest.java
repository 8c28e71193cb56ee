package io.millrace.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Holds {@code docs/reference/api.md} equal to the protocol's files; {@code -Dmillrace.rewrite=true} rewrites it. */
final class ApiReferenceTest {
    private static final Path PAGE = Path.of("..", "docs", "reference", "api.md");
    private static final Path FILES = Path.of("src/main/protobuf/millrace/v1");

    private static String rendered() throws IOException {
        ApiReference page = new ApiReference();
        for (String file : new String[] {
            "produce",
            "fetch",
            "group",
            "queue",
            "transaction",
            "management",
            "admin",
            "broker",
            "balance",
            "namespace",
            "quota",
            "policy",
            "schema",
            "backup",
            "mirror",
            "access",
            "common"
        }) {
            page.add(Files.readAllLines(FILES.resolve(file + ".proto")));
        }
        return page.markdown();
    }

    @Test
    void pageSaysWhatTheProtocolSays() throws IOException {
        String rendered = rendered();
        if (Boolean.getBoolean("millrace.rewrite")) {
            Files.writeString(PAGE, rendered);
        }
        assertThat(PAGE).hasContent(rendered);
    }

    @Test
    void knowsCallsFieldsAndValues() throws IOException {
        assertThat(rendered())
                .contains(
                        "## AdminService\n\nAdministration of topics and of the cluster.\n\n### CreateTopic\n\nRequest:\n\n- `name` (1, string)\n")
                .contains("- `replication` (3, int32): 0: the cluster's default.\n")
                .contains("- `CLIENT` (2): The producer chooses the partition.\n")
                .contains("- `config` (5, map&lt;string, string>)\n")
                .contains("Request stream:\n\n- `hello` (1, [Hello](#joinrequest-hello), oneof message)\n")
                .contains("Request stream: `PublishRequest`\n\nResponse stream: `PublishResponse`\n")
                .contains("\n- Pong: No action.\n")
                .contains("calls this once.\n\nIdempotency level: `IDEMPOTENT`\n")
                .doesNotContain("\n\n\n");
    }
}
