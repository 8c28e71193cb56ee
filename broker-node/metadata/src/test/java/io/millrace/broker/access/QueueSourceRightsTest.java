package io.millrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.millrace.broker.name.Namespace;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rights on the queue of a share group, and on native queues. All read the topic {@code pay}. */
final class QueueSourceRightsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            share.q | allow all queue *                                           | []
            share.q | allow all queue *, allow all topic *                        | []
            share.q | allow all queue *, allow all group *                        | []
            share.q | allow all topic *, allow all group *                        | []
            share.q | allow all queue *, allow read topic pay, allow read group g | [READ, ALTER, DESCRIBE]
            share.q | allow all queue *, allow write topic pay, allow all group g | [WRITE, DESCRIBE]
            share.q | allow all queue share.*                                     | [READ, WRITE, ALTER, DELETE, DESCRIBE]
            share.q | allow all queue share.*, deny read topic pay                | [WRITE, DESCRIBE]
            share.q | allow all queue share.*, deny delete group g                | [READ, WRITE, ALTER, DESCRIBE]
            share.q | allow all namespace default, deny all group g               | []
            jobs    | allow all queue *                                           | [READ, WRITE, ALTER, DELETE, DESCRIBE]
            jobs    | allow all queue *, deny all topic pay                       | [ALTER, DELETE, DESCRIBE]
            jobs    | allow all queue *, allow read topic pay                     | [READ, ALTER, DELETE, DESCRIBE]
            jobs    | allow write queue *, allow read topic pay                   | [WRITE, DESCRIBE]
            closed  | allow write queue *                                         | [DESCRIBE]
            closed  | allow write queue *, allow write topic pay                  | [WRITE, DESCRIBE]
            """)
    void theRulesOfEachNameApply(String queue, String rules, String allowed) {
        User bob = new User("bob", User.Method.PASSWORD, Set.of(), false, List.of());
        List<Rule> parsed = Splitter.on(", ")
                .splitToStream(rules)
                .map(QueueSourceRightsTest::rule)
                .toList();
        AccessImage image = new AccessImage(Map.of("bob", bob), Map.of(), Map.of(), new TreeSet<>(parsed));
        var source = new Access.QueueSource(
                "pay",
                queue.startsWith("share.") ? "g" : "",
                queue.equals("closed") ? QueueCreator.READER : QueueCreator.UNKNOWN);
        Access access = new Access(() -> image, topic -> List.of(), any -> List.of(source), Audit.NONE);
        Caller caller = new Caller("bob", "", new Login(new Credential.Checked()), Namespace.DEFAULT, access);
        assertThat(Stream.of(Operation.READ, Operation.WRITE, Operation.ALTER, Operation.DELETE, Operation.DESCRIBE)
                        .filter(operation -> caller.may(operation, Resource.queue(queue)))
                        .toList())
                .hasToString(allowed);
    }

    private static Rule rule(String text) {
        List<String> words = Splitter.on(' ').splitToList(text.toUpperCase(Locale.ROOT));
        return new Rule(
                Rule.Effect.valueOf(words.get(0)),
                "user:bob",
                Rule.ANY,
                Resource.Kind.valueOf(words.get(2)),
                words.get(3).toLowerCase(Locale.ROOT).replace("*", ""),
                text.endsWith("*"),
                Operation.valueOf(words.get(1)));
    }
}
