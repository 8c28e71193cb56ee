package io.millrace.amqp.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.amqp.wire.Properties;
import io.millrace.record.LogRecord;
import io.millrace.record.RecordHeader;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Other protocols can write any headers to a queue's topic. */
class ForeignRecordTest {
    private static Message message(RecordHeader... headers) {
        return Message.of(new LogRecord(0, 0, null, new byte[1], List.of(headers)), "jobs");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "00", "ff00", "0161", "016105"})
    void aDamagedRouteIsIgnored(String hex) {
        Message message =
                message(new RecordHeader("millrace-amqp-route", HexFormat.of().parseHex(hex)));
        assertThat(message).extracting(Message::exchange, Message::routingKey).containsExactly("", "jobs");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "20", "2000", "2000ffffffff", "2000000000ff01", "8000ff"})
    void aMessageWithDamagedPropertiesCanBeRedelivered(String hex) {
        Message message = message(
                new RecordHeader("millrace-amqp-properties", HexFormat.of().parseHex(hex)));
        assertThat(message.returned(1).body()).hasSize(1);
    }

    @Test
    void headersThatDoNotFitIntoAFrameAreLeftOut() {
        Message message = message(
                new RecordHeader("first", new byte[40_000]),
                new RecordHeader("second", new byte[40_000]),
                new RecordHeader("n".repeat(256), new byte[1]),
                new RecordHeader("last", new byte[1]));
        assertThat(Properties.read(message.properties()).headers()).containsOnlyKeys("first", "last");
    }
}
