package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ClientConfig;
import io.millrace.client.GroupSummary;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueSummary;
import io.millrace.client.StartAt;
import io.millrace.client.TopicDescription;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Namespaces;
import io.millrace.error.ErrorCode;
import io.millrace.testing.FullStage;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** What a client sees of other namespaces, and when a namespace can be deleted. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class NamespaceTest {
    private static MillraceClient in(Sandbox millrace, String namespace) {
        return millrace.connect(ClientConfig.builder()
                .bootstrap(millrace.bootstrap())
                .namespace(namespace)
                .build());
    }

    private static void assertRefused(ErrorCode code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        MillraceException.class,
                        e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
    }

    @Test
    void aClientCreatesItsNamespaceBeforeItUsesIt(Sandbox millrace) {
        String name = millrace.name("acme");
        MillraceClient acme = in(millrace, name);
        assertRefused(ErrorCode.UNKNOWN_NAMESPACE, () -> acme.admin().listTopics());
        assertRefused(ErrorCode.UNKNOWN_NAMESPACE, () -> acme.admin().createTopic(NewTopic.of("orders", 1)));
        assertRefused(ErrorCode.UNKNOWN_NAMESPACE, () -> acme.namespaces().delete(name));
        assertRefused(ErrorCode.INVALID_REQUEST, () -> acme.namespaces().create("a b"));

        acme.namespaces().create(name);
        acme.queues().createWithTopic("jobs", "jobs", QueueSettings.DEFAULT);
        assertThat(acme.namespaces().list()).contains(new Namespaces.Summary(name, true, 1, 1));
        assertRefused(
                ErrorCode.NAMESPACE_ALREADY_EXISTS, () -> acme.namespaces().create(name));
        assertRefused(ErrorCode.NAMESPACE_NOT_EMPTY, () -> acme.namespaces().delete(name));
    }

    @Test
    void noNameReachesIntoAnotherNamespace(Sandbox millrace, MillraceClient client) {
        String name = millrace.name("acme");
        String secret = millrace.name("secret");
        MillraceClient acme = in(millrace, name);
        acme.namespaces().create(name);
        acme.admin().createTopic(NewTopic.of(secret, 1));
        acme.queues().create(secret, secret, true, QueueSettings.DEFAULT);
        claim(acme, secret, secret);

        assertThat(client.admin().listTopics()).map(TopicDescription::name).doesNotContain(secret);
        assertThat(client.queues().list()).map(QueueSummary::name).doesNotContain(secret);
        assertThat(client.groups().list().groups()).map(GroupSummary::name).noneMatch(group -> group.contains(secret));
        assertRefused(ErrorCode.UNKNOWN_TOPIC, () -> client.admin().deleteTopic(secret));
        assertRefused(ErrorCode.UNKNOWN_QUEUE, () -> client.queues().delete(secret, true));
        assertRefused(ErrorCode.UNKNOWN_GROUP, () -> client.groups().delete(secret, true));
        String stored = name + "\0" + secret;
        assertRefused(ErrorCode.UNKNOWN_TOPIC, () -> client.admin().describeTopic(stored));
        assertRefused(ErrorCode.INVALID_GROUP_NAME, () -> client.groups().describe(stored));
        assertRefused(ErrorCode.INVALID_GROUP_NAME, () -> claim(client, stored, millrace.topic("own", 1)));
    }

    private static void claim(MillraceClient client, String group, String topic) {
        client.groups().claim(group, List.of(new TopicPartition(topic, 0)), StartAt.start());
    }

    @Test
    void groupsPreventTheDeletion(Sandbox millrace, MillraceClient client) {
        String name = millrace.name("acme");
        MillraceClient acme = in(millrace, name);
        client.namespaces().create(name);
        acme.admin().createTopic(NewTopic.of("orders", 1));
        claim(acme, "billing", "orders");
        acme.admin().deleteTopic("orders");
        assertRefused(ErrorCode.NAMESPACE_NOT_EMPTY, () -> client.namespaces().delete(name));

        acme.groups().delete("billing", false);
        client.namespaces().delete(name);
        assertRefused(ErrorCode.UNKNOWN_NAMESPACE, () -> acme.queues().list());
    }
}
