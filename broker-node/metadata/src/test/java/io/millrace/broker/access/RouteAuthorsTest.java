package io.millrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.millrace.broker.access.RouteAuthors.Origin;
import io.millrace.broker.access.RouteAuthors.Route;
import io.millrace.broker.name.Namespace;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A route leads from the queue {@code app-jobs} to the queue {@code app-dead}, which is on the topic {@code pay}. */
final class RouteAuthorsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ann      | +user:ann all queue app*, -user:ann write topic pay                          | user:ann
            ann      | +user:ann all queue app*, +user:ann read topic pay                           | user:ann
            ann      | +* all queue app*, +user:ann all topic pay, -user:bob write topic pay        | ''
            ann      | +user:ann all queue app*, -user:ann write topic pay 10.0.0.8                 | ''
            ann      | +user:ann all queue app*, -user:ann write topic pay 10.0.0.7                 | user:ann
            deleted  | -user:deleted write topic pay                                                | user:deleted
            unknown  | +* all queue app*, +user:ann all topic pay, -user:bob write topic pay        | user:bob
            unknown  | +user:ann all queue app*, +user:bob all queue b*, -user:bob write topic pay  | ''
            unknown  | +user:ann all queue app* 10.0.0.8, -user:ann write topic pay                 | user:ann
            unknown  | +user:bob all queue app*, -user:CN=bob,O=Acme write topic pay                | user:bob
            unknown  | +role:dev all queue app*, -role:guest write topic pay                        | ''
            provider | +role:dev all queue app*, -role:guest write topic pay                        | role:dev and role:guest
            provider | +user:eve all queue app*, -user:joe write topic pay                          | ''
            policy   | +user:ann all queue *, -user:ann write topic pay                             | user:ann
            policy   | +user:ann all queue app*, -user:ann write topic pay                          | ''
            keyed    | +user:ann all queue *, -user:ann write topic pay                             | ''
            keyed    | +user:ann all queue *, +user:ann all topic *, -user:ann write topic pay      | user:ann
            root     | +user:ann all queue app*, +user:ann read topic pay                           | ''
            older    | +user:ann all queue app-d*, +user:ann read topic pay                         | user:ann
            older    | +user:ann all queue app-d*, +user:ann all topic pay                          | ''
            older    | +user:ann all queue app-j*, +user:ann read topic pay                         | ''
            older    | +user:ann all queue app*, -user:ann all topic pay                            | ''
            reader   | +user:ann all queue app*, +user:ann all topic pay                            | the creator of that queue
            """)
    void aRouteNeedsTheRightsOfEveryPossibleAuthor(String author, String rules, String refused) {
        AccessImage image = new AccessImage(
                Map.of(
                        "ann", new User("ann", User.Method.PASSWORD, Set.of(), false, List.of()),
                        "bob", new User("bob", User.Method.CERTIFICATE, Set.of(), false, List.of())),
                Map.of(),
                Map.of(),
                new TreeSet<>(Splitter.on(", ")
                        .splitToStream(rules)
                        .map(RouteAuthorsTest::rule)
                        .toList()));
        Access access = new Access(() -> image, Audit.NONE);
        Caller declarer =
                new Caller(author, "10.0.0.7", new Login(new Credential.Checked()), Namespace.DEFAULT, access);
        Route route = new Route(
                Namespace.DEFAULT,
                "app-jobs",
                switch (author) {
                    case "ann", "deleted" -> RouteAuthors.declarer(declarer);
                    case "root", "older", "reader" -> RouteAuthors.declarer(Caller.BROKER);
                    default -> "";
                },
                Set.of("policy", "keyed").contains(author) ? Origin.POLICY : Origin.ARGUMENTS,
                author.equals("keyed"),
                "app-dead",
                new Access.QueueSource(
                        "pay",
                        "",
                        switch (author) {
                            case "older" -> QueueCreator.UNKNOWN;
                            case "reader" -> QueueCreator.READER;
                            default -> QueueCreator.WRITER;
                        }));
        assertThat(new RouteAuthors(access, author.equals("provider"), route)
                        .refused()
                        .orElse(""))
                .isEqualTo(refused);
    }

    private static Rule rule(String text) {
        List<String> words = Splitter.on(' ').splitToList(text.substring(1));
        return new Rule(
                text.startsWith("+") ? Rule.Effect.ALLOW : Rule.Effect.DENY,
                words.get(0),
                words.size() > 4 ? words.get(4) : Rule.ANY,
                Resource.Kind.valueOf(words.get(2).toUpperCase(Locale.ROOT)),
                words.get(3).replace("*", ""),
                words.get(3).endsWith("*"),
                Operation.valueOf(words.get(1).toUpperCase(Locale.ROOT)));
    }
}
