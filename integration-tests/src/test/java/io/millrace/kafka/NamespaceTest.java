package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.admin.Access;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client of Kafka is in the namespace of its user. Both users here are administrators. */
@Timeout(120)
@FullStage
final class NamespaceTest {
    private static SecuredBroker secured;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        secured = SecuredBroker.startWithKafka(directory);
        secured.admin().namespaces().create("acme");
        secured.user("ann", true);
        secured.user("shop", true);
        secured.access().setNamespace("shop", "acme");
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static Map<String, Object> of(String user) {
        return secured.kafkaConfig("PLAIN", user, SecuredBroker.PASSWORD);
    }

    private static <T> T get(KafkaFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    private static KafkaConsumer<String, String> member(String user) {
        Map<String, Object> config = of(user);
        config.put("group.id", "billing");
        config.put("auto.offset.reset", "earliest");
        return new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    }

    private static void write(String user, int count) throws Exception {
        try (Admin admin = Admin.create(of(user));
                KafkaProducer<String, String> producer =
                        new KafkaProducer<>(of(user), new StringSerializer(), new StringSerializer())) {
            get(admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1)))
                    .all());
            for (int i = 0; i < count; i++) {
                producer.send(new ProducerRecord<>("orders", user)).get(30, TimeUnit.SECONDS);
            }
        }
    }

    private static List<String> read(KafkaConsumer<String, String> consumer, int count) {
        consumer.subscribe(List.of("orders"));
        List<String> values = new ArrayList<>();
        await().atMost(Duration.ofSeconds(60)).pollInSameThread().until(() -> {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
            return values.size() >= count;
        });
        consumer.commitSync();
        return values;
    }

    @Test
    void equalNamesAreDifferentTopicsAndGroups() throws Exception {
        write("ann", 1);
        write("shop", 2);
        TopicPartition partition = new TopicPartition("orders", 0);
        try (KafkaConsumer<String, String> ann = member("ann");
                KafkaConsumer<String, String> shop = member("shop");
                Admin admin = Admin.create(of("shop"))) {
            assertThat(read(ann, 1)).containsExactly("ann");
            assertThat(read(shop, 2)).containsExactly("shop", "shop");
            assertThat(ann.committed(Set.of(partition)).values())
                    .map(OffsetAndMetadata::offset)
                    .containsExactly(1L);
            assertThat(shop.committed(Set.of(partition)).values())
                    .map(OffsetAndMetadata::offset)
                    .containsExactly(2L);
            assertThat(get(admin.listGroups().all())).map(GroupListing::groupId).containsExactly("billing");
        }
    }

    @Test
    void anIdDoesNotReachIntoAnotherNamespace() throws Exception {
        try (Admin ann = Admin.create(of("ann"));
                Admin shop = Admin.create(of("shop"))) {
            Uuid id = get(shop.createTopics(List.of(new NewTopic("secret", 1, (short) 1)))
                    .topicId("secret"));
            assertThat(get(ann.listTopics().names())).doesNotContain("secret");
            get(ann.createTopics(List.of(new NewTopic("secret", 1, (short) 1))).all());
            TopicCollection byId = TopicCollection.ofTopicIds(List.of(id));
            assertThatThrownBy(() -> get(ann.describeTopics(byId).allTopicIds()))
                    .hasCauseInstanceOf(UnknownTopicIdException.class);
            assertThatThrownBy(() -> get(ann.deleteTopics(byId).all()))
                    .hasCauseInstanceOf(UnknownTopicIdException.class);
            assertThat(get(shop.describeTopics(byId).allTopicIds())).containsKey(id);
        }
    }

    @Test
    void aclsAreThoseOfTheNamespace() throws Exception {
        AclBinding acl = new AclBinding(
                new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
                new AccessControlEntry("User:bob", "*", AclOperation.READ, AclPermissionType.ALLOW));
        try (Admin ann = Admin.create(of("ann"));
                Admin shop = Admin.create(of("shop"))) {
            get(shop.createAcls(List.of(acl)).all());
            assertThat(get(ann.deleteAcls(List.of(AclBindingFilter.ANY)).all())).isEmpty();
            assertThat(get(ann.describeAcls(AclBindingFilter.ANY).values())).isEmpty();
            assertThat(get(shop.describeAcls(AclBindingFilter.ANY).values())).containsExactly(acl);
            assertThat(secured.access().rules()).map(Access.Rule::namespace).containsExactly("acme");
        }
    }
}
