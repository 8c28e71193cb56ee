package io.millrace.schemas.rest;

import static io.millrace.schemas.rest.RestCalls.fixed;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.broker.manage.JsonValues;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RegistryClusterTest {
    private static RestCalls at(TestCluster cluster, int broker) {
        return new RestCalls(cluster.broker(broker), "");
    }

    @Test
    @FullStage
    void concurrentWritersGetDistinctIdsThatAllBrokersKnowAtOnce(
            @Shared TestCluster cluster, @UniqueName String subject) {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<CompletableFuture<Integer>> ids = IntStream.rangeClosed(1, 20)
                    .mapToObj(writer -> CompletableFuture.supplyAsync(
                            () -> {
                                RestCalls own = at(cluster, 1 + writer % 3);
                                own.register(subject + "-shared", fixed(100));
                                own.ok("PUT /config/" + subject + " {'compatibility':'NONE'}");
                                int id = own.register(subject, fixed(writer));
                                cluster.ids()
                                        .forEach(other ->
                                                at(cluster, other).expect("GET /schemas/ids/" + id, fixed(writer)));
                                return id;
                            },
                            threads))
                    .toList();
            assertThat(ids).map(CompletableFuture::join).doesNotHaveDuplicates();
        } finally {
            threads.shutdownNow();
        }
        at(cluster, 2).expect("GET /subjects/" + subject + "-shared/versions", "[1]");
        RestCalls.basic(cluster.broker(1), "former:credentials")
                .expect(
                        "GET /subjects/" + subject + "/versions",
                        JsonValues.print(IntStream.rangeClosed(1, 20).boxed().toList()));
        assertThat(cluster.broker(1).metric("millrace_schema_changes_total")).isPositive();
        assertThat(cluster.broker(1).metric("millrace_schema_cache_bytes")).isPositive();
    }

    @Test
    @Nightly
    void aBrokerNeedsNoReplicaAndALeaderWithoutAMajorityServesOnlyKnownIds(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.start(directory, 3, "schema-registry.port=0")) {
            RestCalls joined = new RestCalls(cluster.join(4), "");
            joined.register("kept", fixed(1));
            joined.register("deleted", fixed(2));
            Partitions partitions = joined.broker().broker.core().partitions();
            int shard = Partitions.shardOf(partitions.topic(Caller.BROKER, "_schemas"), 0);
            assertThat(partitions.replica(shard)).isNull();
            at(cluster, 1).ok("DELETE /subjects/deleted");
            at(cluster, 2).ok("DELETE /subjects/deleted?permanent=true");
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> joined.send("GET /schemas/ids/2").statusCode() == 404);

            int leader = Awaitility.await().until(() -> partitions.leader(shard).broker(), id -> id > 0);
            RestCalls alone = at(cluster, leader);
            alone.expect("GET /subjects", "['kept']");
            IntStream.rangeClosed(1, 3).filter(id -> id != leader).forEach(cluster::stop);
            assertThat(alone.send("GET /schemas/ids/3").statusCode()).isEqualTo(503);
            alone.expect("GET /schemas/ids/1", fixed(1));

            cluster.startAll();
            assertThat(joined.register("later", fixed(3))).isEqualTo(3);

            cluster.awaitReady();
            new Reassigner(cluster.broker(1)).move("_schemas", 0);
            assertThat(at(cluster, 2).register("moved", fixed(4))).isEqualTo(4);
            joined.expect("GET /subjects", "['kept','later','moved']");
        }
    }

    @Test
    @Nightly
    void theRegistryAndTheConsoleHaveTheirOwnHostNames(@TempDir Path directory) throws IOException {
        try (TestCluster cluster = TestCluster.start(
                directory,
                1,
                "schema-registry.port=0",
                "schema-registry.allowed-hosts=registry",
                "http.console-hosts=console")) {
            RestCalls api = at(cluster, 1);
            assertThat(api.sendHead("GET /", "Host: registry:8081")).startsWith("HTTP/1.1 200");
            assertThat(api.sendHead("GET /", "Host: console"))
                    .startsWith("HTTP/1.1 403")
                    .contains("schema-registry.allowed-hosts");
            assertThat(api.sendHead("GET /", "Host: registry", "Origin: http://other"))
                    .startsWith("HTTP/1.1 403")
                    .contains("Cross-origin");
        }
    }
}
