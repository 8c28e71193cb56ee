package io.millrace.broker;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.InputStream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;

/** The broker's log, by the pattern of its own {@code logback.xml}. */
final class LogFormatTest {
    @Test
    void aMessageIsOneLineWithoutControlCharacters() throws Exception {
        LoggerContext context = new LoggerContext();
        PatternLayout layout = new PatternLayout();
        layout.setContext(context);
        layout.setPattern(pattern());
        layout.start();
        LoggingEvent event = new LoggingEvent(
                "",
                context.getLogger("io.millrace.Test"),
                Level.WARN,
                "Group {} stands still",
                new IllegalStateException("a \u001b[31mbug"),
                new Object[] {"a\r\n2026-01-01 INFO forged\u001b[2J\u2028é"});
        String text = layout.doLayout(event);
        assertThat(text.lines().findFirst().orElseThrow())
                .endsWith("Test - Group a 2026-01-01 INFO forged [2J é stands still");
        assertThat(text).doesNotContain("\u001b").contains("a  [31mbug\n\tat ");
    }

    private static String pattern() throws Exception {
        try (InputStream file = Main.class.getResourceAsStream("/logback.xml")) {
            return DocumentBuilderFactory.newInstance()
                    .newDocumentBuilder()
                    .parse(file)
                    .getElementsByTagName("pattern")
                    .item(0)
                    .getTextContent();
        }
    }
}
