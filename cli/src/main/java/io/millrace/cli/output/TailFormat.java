package io.millrace.cli.output;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Prints a record for a person who follows a topic: time, position, key, value, headers.
 *
 * @param marked the text to highlight in keys and values; {@code null}: none
 */
public record TailFormat(Style style, @Nullable Pattern marked) implements RecordFormat {
    @Override
    public void write(ConsumerRecord record, OutputStream out) throws IOException {
        StringBuilder line = new StringBuilder();
        line.append(style.faint(Instant.ofEpochMilli(record.timestampMillis()) + " " + record.topicPartition() + " "
                + record.offset()));
        if (record.key() != null) {
            line.append(' ').append(shown(Legible.text(record.key()), true));
        }
        if (record.value() != null) {
            line.append(' ').append(shown(Legible.text(record.value()), false));
        }
        for (Header header : record.headers()) {
            if (!AmqpEnvelope.isEncoded(header)) {
                line.append(' ').append(style.faint(Legible.text(header.key()) + "=" + Legible.text(header.value())));
            }
        }
        String amqp = AmqpEnvelope.json(record.headers());
        if (amqp != null) {
            line.append(' ').append(style.faint("amqp=" + Legible.text(amqp)));
        }
        out.write(line.append('\n').toString().getBytes(StandardCharsets.UTF_8));
    }

    private String shown(String text, boolean isKey) {
        Pattern pattern = marked;
        if (pattern == null || !pattern.matcher(text).find()) {
            return isKey ? style.strong(text) : text;
        }
        return pattern.matcher(text)
                .replaceAll(found -> java.util.regex.Matcher.quoteReplacement(style.bad(found.group())));
    }
}
