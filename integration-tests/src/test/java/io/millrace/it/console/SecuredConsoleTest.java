package io.millrace.it.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.ListTokensRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The login of the console's pages. */
@FullStage
final class SecuredConsoleTest {
    private static final String PASSWORD = "correct horse battery";
    private static final String LIST_TOPICS = "AdminService/ListTopics";

    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = new SecuredBroker(directory);
        for (String user : List.of("ann", "bob")) {
            var _ = secured.access(secured.adminToken())
                    .createUser(CreateUserRequest.newBuilder()
                            .setName(user)
                            .setPassword(PASSWORD)
                            .build());
        }
        var _ = SecuredBroker.with(secured.adminToken(), AdminServiceGrpc.newBlockingStub(secured.channel))
                .createTopic(CreateTopicRequest.newBuilder().setName("letters").build());
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static String origin() {
        return "https://localhost:" + secured.broker.broker.httpPort();
    }

    /** Calls a method as a page of this origin does. */
    private static HttpResponse<String> call(String origin, String method, String json, String... headers)
            throws Exception {
        List<String> all =
                new ArrayList<>(List.of("Content-Type", "application/json", "Millrace-Console", "1", "Origin", origin));
        all.addAll(List.of(headers));
        return secured.send("/api/millrace.v1." + method, json, all.toArray(String[]::new));
    }

    private static HttpResponse<String> login(String user, String password) throws Exception {
        return call(origin(), "AccessService/Login", "{\"user\":\"" + user + "\",\"password\":\"" + password + "\"}");
    }

    /** Returns the cookie as a browser sends it. */
    private static String cookie(HttpResponse<String> answer) {
        return answer.headers().firstValue("Set-Cookie").orElseThrow().replaceFirst(";.*", "");
    }

    @Test
    void aLoginIsACookieThatOnlyTheConsoleAccepts() throws Exception {
        HttpResponse<String> answer = login("ann", PASSWORD);
        assertThat(answer.statusCode()).isEqualTo(200);
        assertThat(answer.body()).isEqualTo("{}");
        assertThat(answer.headers().firstValue("Set-Cookie"))
                .hasValueSatisfying(cookie -> assertThat(cookie)
                        .startsWith("__Host-millrace-" + secured.broker.broker.httpPort() + "=")
                        .contains("; Path=/", "; Secure", "; HttpOnly", "; SameSite=Strict")
                        .doesNotContain("mlr_", "Domain"));
        String cookie = cookie(answer);
        assertThat(call(origin(), "AccessService/WhoAmI", "{}", "Cookie", cookie)
                        .body())
                .contains("\"user\":\"ann\"");
        String value = cookie.substring(cookie.indexOf('=') + 1);
        assertThat(secured.http("/api/millrace.v1." + LIST_TOPICS, value, "{}")).isEqualTo(401);
        assertThat(secured.http("/metrics", value, null)).isEqualTo(401);
    }

    @Test
    void aWrongPasswordLooksLikeAnUnknownUser() throws Exception {
        HttpResponse<String> wrong = login("ann", "wrong");
        assertThat(wrong.statusCode()).isEqualTo(401);
        assertThat(wrong.headers().firstValue("Set-Cookie")).isEmpty();
        assertThat(login("unknown", "wrong").body()).isEqualTo(wrong.body());
    }

    @Test
    void pagesOfOtherSitesCannotUseTheCookie() throws Exception {
        String cookie = cookie(login("ann", PASSWORD));
        assertThat(call("https://evil.example", LIST_TOPICS, "{}", "Cookie", cookie)
                        .statusCode())
                .isEqualTo(403);
        assertThat(call(origin().replace("https", "http"), LIST_TOPICS, "{}", "Cookie", cookie)
                        .statusCode())
                .isEqualTo(403);
        assertThat(secured.send(
                                "/api/millrace.v1." + LIST_TOPICS,
                                "{}",
                                "Content-Type",
                                "application/json",
                                "Cookie",
                                cookie)
                        .statusCode())
                .as("without the console's header")
                .isEqualTo(401);
        assertThat(call(origin(), LIST_TOPICS, "{}", "Cookie", cookie).statusCode())
                .isEqualTo(200);
    }

    @Test
    void logoutEndsTheToken() throws Exception {
        String cookie = cookie(login("ann", PASSWORD));
        int before = tokens();
        HttpResponse<String> answer = call(origin(), "AccessService/Logout", "{}", "Cookie", cookie);
        assertThat(answer.headers().firstValue("Set-Cookie"))
                .hasValueSatisfying(removed -> assertThat(removed).contains("Max-Age=0"));
        assertThat(tokens()).isEqualTo(before - 1);
        assertThat(call(origin(), LIST_TOPICS, "{}", "Cookie", cookie).statusCode())
                .isEqualTo(401);
    }

    private static int tokens() throws Exception {
        return secured.access(secured.adminToken())
                .listTokens(ListTokensRequest.newBuilder().setUser("ann").build())
                .getTokensCount();
    }

    @Test
    void thePagesShowWhatTheUserMaySee() throws Exception {
        String cookie = cookie(login("bob", PASSWORD));
        assertThat(call(origin(), LIST_TOPICS, "{}", "Cookie", cookie).body()).doesNotContain("letters");
        secured.allow("bob", AccessOperation.ACCESS_READ, AccessResourceKind.ACCESS_TOPIC, "letters");
        assertThat(call(origin(), LIST_TOPICS, "{}", "Cookie", cookie).body()).contains("letters");
    }

    @Test
    void aStrangerSeesTheLoginPageOnly() throws Exception {
        assertThat(secured.send("/", null, "Sec-Fetch-Site", "cross-site").body())
                .as("a link on another site leads here")
                .contains("<title>Millrace</title>");
        assertThat(call(origin(), LIST_TOPICS, "{}").statusCode()).isEqualTo(401);
        assertThat(call(origin(), "AccessService/WhoAmI", "{}").body()).contains("\"secured\":true");
    }

    @Test
    void aStreamBringsNoRecordAfterTheEndOfItsLogin() throws Exception {
        String admin = secured.adminToken();
        String token = secured.user("eve");
        secured.allow("eve", AccessOperation.ACCESS_READ, AccessResourceKind.ACCESS_TOPIC, "letters");
        FutureTask<HttpResponse<String>> stream = new FutureTask<>(() -> secured.send(
                "/api/millrace.v1.FetchService/Subscribe",
                "{\"topic\":\"letters\",\"from\":{\"start\":true},\"limit\":1}",
                "Authorization",
                "Bearer " + token));
        new Thread(stream).start();
        Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(secured.send("/metrics", null, "Authorization", "Bearer " + admin)
                                .body())
                        .contains("millrace_fetch_waiting 1"));

        assertThat(secured.http(
                        "/api/millrace.v1.AccessService/RevokeToken",
                        admin,
                        "{\"id\":\"" + token.substring(4, 20) + "\"}"))
                .isEqualTo(200);
        assertThat(secured.http(
                        "/api/millrace.v1.ProduceService/Publish",
                        admin,
                        "{\"topic\":\"letters\",\"records\":[{\"value\":\"c2VjcmV0\"}]}"))
                .isEqualTo(200);

        assertThat(stream.get(30, TimeUnit.SECONDS).body())
                .contains("UNAUTHENTICATED")
                .doesNotContain("c2VjcmV0");
    }
}
