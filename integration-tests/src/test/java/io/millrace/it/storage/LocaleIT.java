package io.millrace.it.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.testing.Nightly;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A broker finds all that it has acknowledged, whatever the locales of this start and of earlier ones are, and whether it was stopped or killed. */
@Nightly
@Timeout(600)
class LocaleIT {
    private static final int RECORDS = 100;

    /** Each is that of one start. Some have digits of their own, Turkish has letters of its own, German its own sign before fractions. */
    private static final List<String> LOCALES =
            List.of("fa_IR", "fa_IR", "ar_EG", "ar_EG", "tr_TR", "de_DE", "POSIX", "fa_IR");

    @Test
    void readsWhatWasAcknowledgedUnderEachLocale(@TempDir Path directory) throws Exception {
        List<String> acknowledged = new ArrayList<>();
        ForkedBroker broker = ForkedBroker.in(directory)
                .heap("384m")
                .environment(environment(LOCALES.get(0)))
                .start();
        try {
            for (int start = 0; start < LOCALES.size(); start++) {
                if (start > 0) {
                    broker = broker.restart(environment(LOCALES.get(start)));
                }
                try (MillraceClient client = Millrace.connect(broker.bootstrap())) {
                    if (start == 0) {
                        client.admin().createTopic(NewTopic.of("words", 1));
                    }
                    assertThat(read(client, acknowledged.size()))
                            .as("start %s under %s", start, LOCALES.get(start))
                            .isEqualTo(acknowledged);
                    publish(client, LOCALES.get(start) + "-" + start + "-", acknowledged);
                }
                if (start % 2 == 0) {
                    broker.kill();
                } else {
                    assertThat(broker.stop()).isEqualTo(ForkedBroker.ENDED_BY_SIGTERM);
                }
            }
        } finally {
            broker.close();
        }
    }

    /** Sets the variable, which the launcher must override, and the properties of Java, which always count. */
    private static Map<String, String> environment(String name) {
        if (name.equals("POSIX")) {
            return Map.of("LC_ALL", name);
        }
        Locale locale = Locale.forLanguageTag(name.replace('_', '-'));
        return Map.of(
                "LC_ALL",
                name + ".UTF-8",
                "MILLRACE_JAVA_OPTS",
                "-Duser.language=" + locale.getLanguage() + " -Duser.country=" + locale.getCountry());
    }

    private static void publish(MillraceClient client, String prefix, List<String> acknowledged) throws Exception {
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < RECORDS; i++) {
                String value = prefix + i;
                producer.send(ProducerRecord.of("words", value.getBytes(StandardCharsets.UTF_8)))
                        .get(30, TimeUnit.SECONDS);
                acknowledged.add(value);
            }
        }
    }

    /** All that there is. */
    private static List<String> read(MillraceClient client, int expected) {
        List<String> values = new ArrayList<>();
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign("words");
            consumer.seekToStart(consumer.assignment());
            assertThat(consumer.endOffsets(consumer.assignment()).values()).containsExactly((long) expected);
            while (values.size() < expected) {
                for (ConsumerRecord each : consumer.poll(Duration.ofMillis(100))) {
                    values.add(new String(Objects.requireNonNull(each.value()), StandardCharsets.UTF_8));
                }
            }
        }
        return values;
    }
}
