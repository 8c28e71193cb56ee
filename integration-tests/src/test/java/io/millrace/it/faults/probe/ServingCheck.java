package io.millrace.it.faults.probe;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.admin.ClusterDescription;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.faults.testbed.Waits;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Queries {@code /readyz?serving} as a load balancer does, while replicas and their leadership move. */
public record ServingCheck(ForkedCluster cluster) {
    /** Lets another broker join, and drains one. It fails if any broker becomes unready before the moves have ended. */
    public void replace(int broker) {
        cluster.join();
        cluster.awaitWhole();
        cluster.ids().forEach(cluster::awaitReady);
        Waits.retry("the start of a drain", () -> cluster.admin().drainBroker(broker));
        Waits.eventually("the end of the drain")
                .pollInterval(Duration.ofMillis(100))
                .failFast(() -> cluster.ids().forEach(this::assertServing))
                .until(() -> isDrained(cluster.admin().describeCluster(), broker));
    }

    private void assertServing(int broker) {
        HttpResponse<String> response = cluster.get(broker, "/readyz?serving");
        assertThat(response.statusCode())
                .as("broker %d during a drain: %s", broker, response.body())
                .isEqualTo(200);
    }

    private static boolean isDrained(ClusterDescription description, int broker) {
        return description.moves().isEmpty()
                && description.shards().stream()
                        .allMatch(shard -> shard.leader() > 0
                                && shard.replicas().stream().noneMatch(replica -> replica.broker() == broker));
    }
}
