package io.millrace.testkit;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

@FullStage
@SpringBootTest
@DirtiesContext
@ExtendWith(MillraceExtension.class)
class SpringAmqpTest {
    static Sandbox millrace;

    @BeforeAll
    static void start(Sandbox sandbox) {
        millrace = sandbox;
    }

    @DynamicPropertySource
    static void connect(DynamicPropertyRegistry properties) {
        properties.add("spring.rabbitmq.addresses", millrace::amqpUri);
        properties.add("spring.rabbitmq.publisher-confirm-type", () -> "simple");
    }

    @Test
    void remindsAfterAnHour(@Autowired RabbitTemplate rabbit, @Autowired Reminders reminders) throws Exception {
        rabbit.invoke(channel -> {
            channel.convertAndSend("waiting", "order 17");
            return channel.waitForConfirms(60_000); // the TTL starts when the message is stored
        });
        assertThat(reminders.sent).isEmpty();

        millrace.clock().advance(Duration.ofHours(1));

        assertThat(reminders.sent.poll(60, SECONDS)).isEqualTo("order 17");
    }

    @SpringBootConfiguration
    @EnableAutoConfiguration
    static class Reminders {
        final BlockingQueue<String> sent = new LinkedBlockingQueue<>();

        @Bean
        Queue waiting() {
            return QueueBuilder.durable("waiting")
                    .ttl(3_600_000)
                    .deadLetterExchange("")
                    .deadLetterRoutingKey("due")
                    .build();
        }

        @Bean
        Queue due() {
            return new Queue("due");
        }

        @RabbitListener(queues = "due")
        void remind(String order) {
            sent.add(order);
        }
    }
}
