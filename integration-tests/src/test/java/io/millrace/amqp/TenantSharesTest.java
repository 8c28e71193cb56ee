package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.amqp.route.RoutingShares;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.name.Namespace;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.client.admin.Quotas;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A namespace with a quota leaves a part of the cluster's limits to the others. */
@Timeout(120)
@FullStage
final class TenantSharesTest {
    private static TestBroker broker;
    private static MillraceClient free;
    private static MillraceClient acme;

    @BeforeAll
    static void start(@TempDir Path directory) {
        broker = TestBroker.startWithAmqp(directory, "limits.partitions=20", "limits.groups=8", "storage.shards=1");
        String address = "127.0.0.1:" + broker.grpcPort();
        free = Millrace.connect(address);
        free.namespaces().create("acme");
        free.admin().quotas().set(Quotas.Entity.NAMESPACE, "acme", Map.of(Quotas.Kind.STORED_BYTES, 1L << 30));
        acme = Millrace.connect(
                ClientConfig.builder().bootstrap(address).namespace("acme").build());
    }

    @AfterAll
    static void stop() {
        acme.close();
        free.close();
        broker.close();
    }

    private static void claim(MillraceClient client, int group) {
        client.groups().claim("group-" + group, List.of(new TopicPartition("orders", 0)), StartAt.start());
    }

    @Test
    void partitionsAndGroupsRemainForANamespaceWithoutQuotas() {
        acme.admin().createTopic(NewTopic.of("orders", 10));
        assertThatThrownBy(() -> acme.admin().createTopic(NewTopic.of("more", 1)))
                .hasMessageContaining("share of 10 partitions");
        free.admin().createTopic(NewTopic.of("orders", 10));

        IntStream.range(0, 4).forEach(group -> claim(acme, group));
        assertThatThrownBy(() -> claim(acme, 4)).hasMessageContaining("share of 4 groups");
        IntStream.range(0, 4).forEach(group -> claim(free, group));
    }

    @Test
    void routingMemoryRemains() throws Exception {
        Map<String, Object> large = Map.of("note", "x".repeat(16_000));
        ConnectionFactory tenant = broker.amqpClients();
        tenant.setVirtualHost("acme");
        try (Connection greedy = tenant.newConnection();
                Connection other = broker.amqpClients().newConnection()) {
            Channel channel = greedy.createChannel();
            assertThatThrownBy(() -> {
                        for (int i = 0; i < 200; i++) {
                            channel.exchangeDeclare("x" + i, "fanout", true, false, large);
                        }
                    })
                    .rootCause()
                    .hasMessageContainingAll("406", "has used its share");
            other.createChannel().exchangeDeclare("first", "fanout", true, false, large);
        }
    }

    @Test
    void exchangesAndBindingsRemain() {
        Namespace tenant = new Namespace("acme");
        ExchangeSet half = ExchangeSet.EMPTY.with(exchange("bound")
                .withBindings(IntStream.range(0, 25_000)
                        .mapToObj(i -> new BindingEntry(BindingEntry.Target.queue("q"), "key" + i, ByteString.EMPTY))
                        .collect(Collectors.toSet())));
        for (int i = 1; i < 5_000; i++) {
            half = half.with(exchange("x" + i));
        }
        ClusterImage now = broker.broker.core().metadata().image();
        ClusterImage image =
                now.next().namespaces(now.namespaces().with(tenant, half)).build();

        assertThatThrownBy(() -> new RoutingShares(image, tenant).checkExchange(0))
                .hasMessageContaining("5000 exchanges");
        assertThatThrownBy(() -> new RoutingShares(image, tenant).checkBinding(0))
                .hasMessageContaining("25000 bindings");
        new RoutingShares(image, Namespace.DEFAULT).checkExchange(0);
    }

    private static ExchangeEntry exchange(String name) {
        return new ExchangeEntry(name, "direct", true, false, false, ByteString.EMPTY);
    }
}
