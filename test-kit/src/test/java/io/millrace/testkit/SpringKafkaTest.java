package io.millrace.testkit;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.FullStage;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@FullStage
@SpringBootTest
@DirtiesContext
@ExtendWith(MillraceExtension.class)
class SpringKafkaTest {
    static Sandbox millrace;

    @BeforeAll
    static void start(Sandbox sandbox) {
        millrace = sandbox;
    }

    @DynamicPropertySource
    static void connect(DynamicPropertyRegistry properties) {
        properties.add("spring.kafka.bootstrap-servers", millrace::kafkaBootstrapServers);
        properties.add("spring.kafka.consumer.group-id", () -> millrace.name("billing"));
        properties.add("spring.kafka.consumer.auto-offset-reset", () -> "earliest");
        String orders = millrace.topic("orders");
        properties.add("orders.topic", () -> orders);
    }

    @Test
    void billsAnOrder(@Autowired KafkaTemplate<String, String> kafka, @Autowired Billing billing) throws Exception {
        kafka.send(millrace.name("orders"), "order 17").get();

        assertThat(billing.billed.poll(60, SECONDS)).isEqualTo("order 17");
    }

    @SpringBootConfiguration
    @EnableAutoConfiguration
    static class Billing {
        final BlockingQueue<String> billed = new LinkedBlockingQueue<>();

        @KafkaListener(topics = "${orders.topic}")
        void bill(String order) {
            billed.add(order);
        }
    }
}
