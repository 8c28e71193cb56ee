package io.millrace.broker.name;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class GroupNameTest {
    @Test
    void hasAnyCharactersButControlCharacters() {
        for (String name : List.of("g", "team/billing: eu", "räkningar", "請求", ".", "", "😀", "x".repeat(32767))) {
            assertThat(GroupName.fault(Namespace.DEFAULT.qualify(name)))
                    .as(name)
                    .isNull();
        }
        for (String name : List.of("a\nb", "a\u0000b", "a\u0085b", "a\u2028b", "x".repeat(32768), "請".repeat(10923))) {
            assertThat(GroupName.fault(Namespace.DEFAULT.qualify(name)))
                    .as(name)
                    .isNotNull();
        }
    }

    @Test
    void queuesMayHaveSuchNamesToo() {
        for (String name : List.of("celery@host.pidbox", "räkningar", ".", "x".repeat(255))) {
            assertThat(TopicName.queueFault(name)).as(name).isNull();
        }
        for (String name : List.of("", "a\nb", "a\u0085b", "x".repeat(256))) {
            assertThat(TopicName.queueFault(name)).as(name).isNotNull();
        }
    }
}
