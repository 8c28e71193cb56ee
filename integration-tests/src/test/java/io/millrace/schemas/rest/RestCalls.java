package io.millrace.schemas.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.JsonValues;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Calls the REST API of a broker. In bodies and expected responses, apostrophes stand for quotes. */
record RestCalls(TestBroker broker, String authorization) {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    static RestCalls basic(TestBroker broker, String credentials) {
        return new RestCalls(
                broker, "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(StandardCharsets.UTF_8)));
    }

    /** Returns a body with a schema and further fields. */
    static String schema(String text, String... fields) {
        return "{" + Stream.of(fields).map(field -> field + ",").collect(Collectors.joining()) + "'schema':"
                + JsonValues.print(text.replace('\'', '"')) + "}";
    }

    static String fixed(int size) {
        return schema("{'type':'fixed','name':'F','size':" + size + "}");
    }

    /** Sends a request of the form {@code METHOD PATH [BODY]}. */
    HttpResponse<String> send(String request, String... headers) {
        String[] parts = request.split(" ", 3);
        HttpRequest.Builder builder = HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + broker.broker.schemaRegistryPort() + parts[1]))
                .timeout(Duration.ofSeconds(90))
                .headers(TestBroker.concat(headers, "Content-Type", "application/vnd.schemaregistry.v1+json"))
                .method(
                        parts[0],
                        HttpRequest.BodyPublishers.ofString(parts.length > 2 ? parts[2].replace('\'', '"') : ""));
        if (!authorization.isEmpty()) {
            builder.header("Authorization", authorization);
        }
        return HTTP.sendAsync(builder.build(), HttpResponse.BodyHandlers.ofString())
                .join();
    }

    /** Sends headers that Java's HTTP client does not allow, and returns the whole response. */
    String sendHead(String request, String... headers) throws IOException {
        String head = request + " HTTP/1.1\r\nConnection: close\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.broker.schemaRegistryPort())) {
            socket.setSoTimeout(90_000);
            socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** Repeats a request while the registry is unavailable, as clients do. */
    HttpResponse<String> answer(String request) {
        return Awaitility.await()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(2))
                .until(() -> send(request), response -> response.statusCode() != 503);
    }

    String ok(String request) {
        HttpResponse<String> response = answer(request);
        assertThat(response.statusCode()).as("%s", response.body()).isEqualTo(200);
        return response.body();
    }

    void expect(String request, String response) {
        assertThat(ok(request)).isEqualTo(response.replace('\'', '"'));
    }

    int register(String subject, String body) {
        return new JsonFields(JsonValues.parseObject(ok("POST /subjects/" + subject + "/versions " + body)))
                .number("id", 0);
    }

    void refused(String request, int code, String... fragments) {
        HttpResponse<String> response = answer(request);
        assertThat(response.body()).contains(TestBroker.concat(fragments, "{\"error_code\":" + code + ","));
        assertThat(response.statusCode()).isEqualTo(code < 1_000 ? code : code / 100);
    }
}
