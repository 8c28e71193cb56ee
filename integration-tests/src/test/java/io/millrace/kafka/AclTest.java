package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.admin.Access;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.admin.UserScramCredentialsDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Users and rules, managed by Kafka's own admin client. */
@FullStage
final class AclTest {
    @TempDir
    Path directory;

    private static <T> T get(KafkaFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    private static AclBinding acl(AclOperation operation, ResourceType type, String name) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.PREFIXED),
                new AccessControlEntry("User:bob", "*", operation, AclPermissionType.ALLOW));
    }

    @Test
    void managesRulesAndPasswords() throws Exception {
        try (SecuredBroker secured = SecuredBroker.startWithKafka(directory)) {
            secured.user("ann", true);
            try (Admin admin = Admin.create(secured.kafkaConfig("SCRAM-SHA-256", "ann", SecuredBroker.PASSWORD))) {
                certificates(secured, admin);
                passwords(secured, admin);
                rules(secured, admin);
            }
        }
    }

    private static void certificates(SecuredBroker secured, Admin admin) throws Exception {
        secured.certifiedUser("cy", false);
        get(admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1), new NewTopic("wages", 1, (short) 1)))
                .all());
        List<AclBinding> acls = List.of(
                describing("User:CN=cy", "orders", AclPermissionType.ALLOW),
                describing("User:*", "wages", AclPermissionType.ALLOW),
                describing("User:CN=cy", "wages", AclPermissionType.DENY));
        get(admin.createAcls(acls).all());
        assertThat(get(admin.describeAcls(AclBindingFilter.ANY).values())).containsExactlyInAnyOrderElementsOf(acls);
        assertThat(secured.access().rules()).hasSize(acls.size());
        try (Admin cy = Admin.create(secured.kafkaConfig(secured.certificates.user("cy", Instant.now())))) {
            assertThat(get(cy.listTopics().names())).containsExactly("orders");
        }
        BooleanSupplier seesOrders = () -> secured.access()
                .explain("CN=cy", Access.Operation.DESCRIBE, Access.Kind.TOPIC, "orders")
                .isAllowed();
        assertThat(seesOrders.getAsBoolean()).isTrue();

        secured.access().deleteUser("cy");
        secured.certifiedUser("cy", false);
        assertThat(seesOrders.getAsBoolean()).as("a new user of that name").isFalse();
        secured.access().deleteUser("cy");
        assertThat(get(admin.deleteAcls(List.of(AclBindingFilter.ANY)).all()))
                .containsExactlyInAnyOrderElementsOf(acls);
    }

    private static AclBinding describing(String principal, String topic, AclPermissionType type) {
        return new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry(principal, "*", AclOperation.DESCRIBE, type));
    }

    private static void passwords(SecuredBroker secured, Admin admin) throws Exception {
        String first = "chosen by a tool";
        get(admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                        "bob", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4_096), first)))
                .all());
        Map<String, UserScramCredentialsDescription> users =
                get(admin.describeUserScramCredentials().all());
        assertThat(users)
                .containsOnlyKeys("ann", "bob")
                .hasEntrySatisfying(
                        "bob",
                        bob -> assertThat(bob.credentialInfos())
                                .containsExactly(new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4_096)));
        for (String mechanism : new String[] {"SCRAM-SHA-512", "PLAIN"}) {
            try (Admin bob = Admin.create(secured.kafkaConfig(mechanism, "bob", first))) {
                assertThat(get(bob.listTopics().names())).isEmpty();
                assertThatThrownBy(() -> get(bob.describeUserScramCredentials().all()))
                        .hasCauseInstanceOf(ClusterAuthorizationException.class);
            }
        }
        // The old password of ann must not stay valid for the other mechanism.
        get(admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                        "ann", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 8_192), "new")))
                .all());
        try (Admin old = Admin.create(secured.kafkaConfig("SCRAM-SHA-256", "ann", SecuredBroker.PASSWORD))) {
            assertThatThrownBy(() -> get(old.listTopics().names()))
                    .hasCauseInstanceOf(SaslAuthenticationException.class);
        }
        try (Admin ann = Admin.create(secured.kafkaConfig("SCRAM-SHA-512", "ann", "new"))) {
            assertThatThrownBy(() -> get(ann.alterUserScramCredentials(
                                    List.of(new UserScramCredentialDeletion("bob", ScramMechanism.SCRAM_SHA_256)))
                            .all()))
                    .hasCauseInstanceOf(ResourceNotFoundException.class);
            assertThatThrownBy(() -> get(ann.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                                    "bob", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_095), first)))
                            .all()))
                    .hasCauseInstanceOf(UnacceptableCredentialException.class);
            get(ann.alterUserScramCredentials(
                            List.of(new UserScramCredentialDeletion("bob", ScramMechanism.SCRAM_SHA_512)))
                    .all());
        }
    }

    private static void rules(SecuredBroker secured, Admin before) throws Exception {
        try (Admin admin = Admin.create(secured.kafkaConfig("SCRAM-SHA-512", "ann", "new"))) {
            AclBinding read = acl(AclOperation.READ, ResourceType.TOPIC, "orders-");
            AclBinding group = acl(AclOperation.READ, ResourceType.GROUP, "billing");
            AclBinding idempotent = new AclBinding(
                    new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL),
                    new AccessControlEntry("User:bob", "*", AclOperation.IDEMPOTENT_WRITE, AclPermissionType.ALLOW));
            secured.access()
                    .addRules(List.of(SecuredBroker.rule("bob", Access.Operation.READ, Access.Kind.QUEUE, "jobs")));
            get(admin.createAcls(List.of(read, group, idempotent)).all());
            assertThat(get(admin.describeAcls(AclBindingFilter.ANY).values()))
                    .containsExactlyInAnyOrder(read, group, idempotent);
            assertThat(secured.access().rules()).hasSize(3);
            assertThat(get(admin.deleteAcls(List.of(read.toFilter())).all())).containsExactly(read);
            assertThat(get(admin.deleteAcls(List.of(AclBindingFilter.ANY)).all()))
                    .containsExactlyInAnyOrder(group, idempotent);
            assertThat(secured.access().rules())
                    .as("the rule for a queue, which Kafka does not know")
                    .hasSize(1);
        }
        // The connections of the old password end within a second.
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(
                        () -> assertThatThrownBy(() -> get(before.listTopics().names()))
                                .hasCauseInstanceOf(SaslAuthenticationException.class));
    }

    @Test
    void anOpenBrokerHasNoUsers(@Shared TestBroker broker) throws Exception {
        try (Admin admin = Admin.create(broker.kafkaConfig())) {
            assertThatThrownBy(() -> get(admin.createAcls(List.of(acl(AclOperation.READ, ResourceType.TOPIC, "orders")))
                            .all()))
                    .hasCauseInstanceOf(SecurityDisabledException.class);
            assertThatThrownBy(() -> get(admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
                                    "bob", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4_096), "secret")))
                            .all()))
                    .hasCauseInstanceOf(SecurityDisabledException.class);
        }
    }
}
