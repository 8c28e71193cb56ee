package io.millrace.it.site;

import static io.millrace.it.site.Shop.PARTITIONS;
import static io.millrace.it.site.Shop.QUEUE;
import static io.millrace.it.site.Shop.TOPIC;
import static io.millrace.it.site.Site.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import io.millrace.broker.fixture.Failures;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.QueueSettings;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.MirrorTopic.State;
import io.millrace.error.ErrorCode;
import io.millrace.testing.Nightly;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Two sites of three brokers, whose leaders are killed during the copy, planned switches, a failover and failbacks. */
@Nightly
@Timeout(2400)
class SiteCrashesIT {
    /** The values that the group has read, and those that workers have received, at either site. */
    private final Set<String> consumed = new HashSet<>();

    private final Set<String> delivered = new HashSet<>();

    @Test
    void noRecordIsLostButThoseThatAFailoverReports(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path home) {
        try (ForkedSite east = new ForkedSite(home, "east");
                ForkedSite west = new ForkedSite(home, "west")) {
            east.recover();
            west.recover();
            east.cluster.createTopic(NewTopic.of(TOPIC, PARTITIONS).replicatedBy(3));
            east.client().queues().create(QUEUE, TOPIC, true, QueueSettings.DEFAULT.withLease(Duration.ofSeconds(10)));
            west.mirrors().create(east.everything());
            west.awaitState(east.link(), TOPIC, State.MIRRORING);
            east.mirrors().create(west.everything());
            String eastId = east.admin().describeTopic(TOPIC).id();

            copyUnderKills(east, west, "first");
            switchAsPlanned(east, west, "first");
            killDuring(east, east.metadataLeader(), () -> east.awaitState(west.link(), TOPIC, State.MIRRORING));
            copyUnderKills(west, east, "second");
            assertThat(east.admin().describeTopic(TOPIC).id()).isEqualTo(eastId);

            failOver(west, east);
            failBack(west, east);
            west.refill(west.cluster.awaitLeader(TOPIC, 0));
            switchAsPlanned(east, west, "last");

            west.run("verify", "--deep");
            east.run("verify", "--deep");
            assertEqual(east, west);
        }
    }

    private void copyUnderKills(ForkedSite from, ForkedSite to, String name) {
        try (Shop shop = new Shop(from, name)) {
            for (ForkedSite site : List.of(from, to)) {
                awaitProgress(from, to);
                int metadata = site.metadataLeader();
                killDuring(site, metadata, () -> awaitProgress(from, to));
                int other = IntStream.range(0, PARTITIONS)
                        .map(number -> site.cluster.awaitLeader(TOPIC, number))
                        .filter(leader -> leader != metadata)
                        .findFirst()
                        .orElse(metadata);
                killDuring(site, other, () -> awaitProgress(from, to));
            }
            shop.finish();
            delivered.addAll(shop.delivered);
            consume(from);
            to.awaitCopy(from, TOPIC);
            assertThat(Sets.difference(shop.committed, assertEqual(from, to))).isEmpty();
        }
    }

    /** The new site delivers exactly the messages that the old one has left. */
    private void switchAsPlanned(ForkedSite from, ForkedSite to, String name) {
        List<String> waiting = Shop.write(from, name + " waiting");
        from.admin().setReadOnly(TOPIC, true);
        killDuring(
                from,
                from.cluster.awaitLeader(TOPIC, 0),
                () -> killDuring(to, to.metadataLeader(), () -> to.promote(from, TOPIC)));

        assertThat(to.ends(TOPIC)).isEqualTo(from.ends(TOPIC));
        assertThat(consume(to)).containsExactlyInAnyOrderElementsOf(waiting);
        assertThat(Set.copyOf(drain(to))).containsExactlyInAnyOrderElementsOf(waiting);
        Set<String> all = assertEqual(from, to);
        assertThat(Sets.difference(all, consumed)).as("skipped by the group").isEmpty();
        assertThat(Sets.difference(all, delivered)).as("skipped by the queue").isEmpty();
    }

    /** Loses a site while its link lags. The failover must report the records that only the lost site has. */
    private void failOver(ForkedSite lost, ForkedSite to) {
        Set<String> committed;
        try (Shop shop = new Shop(lost, "third")) {
            awaitProgress(lost, to);
            to.mirrors().pause(lost.link());
            int before = shop.committed.size();
            await().until(() -> shop.committed.size() > before + 500);
            to.mirrors().resume(lost.link());
            lost.cluster.ids().forEach(lost.cluster::kill);
            killDuring(to, to.cluster.awaitLeader(TOPIC, 1), () -> to.failOver(lost));
            lost.recover();
            shop.finish();
            committed = shop.committed;
            delivered.addAll(shop.delivered);
        }
        lost.admin().setReadOnly(TOPIC, true);

        List<Long> ends = lost.ends(TOPIC);
        await().ignoreExceptionsInstanceOf(MillraceException.class)
                .untilAsserted(() -> assertThat(
                                to.mirrors().describe(lost.link(), TOPIC).partitions())
                        .map(one -> one.sourceEnd().orElse(-1))
                        .isEqualTo(ends));
        Set<String> reported = new HashSet<>();
        for (MirrorTopic.Partition one :
                to.mirrors().describe(lost.link(), TOPIC).partitions()) {
            String from = "offset:" + one.promotionOffset().orElseThrow();
            reported.addAll(lost.run("consume", TOPIC, "--partition", "" + one.partition(), "--from", from));
        }
        Set<String> kept = content(to);
        assertThat(Sets.symmetricDifference(Sets.difference(content(lost), kept), reported))
                .isEmpty();
        assertThat(Sets.difference(committed, Sets.union(kept, reported))).isEmpty();
        assertThat(to.mirrors().verify(lost.link(), TOPIC).differences()).isEmpty();

        List<String> later = Shop.write(to, "after the failover");
        assertThat(consume(to)).containsAll(later);
        assertThat(drain(to)).containsAll(later);
    }

    /** The old site has diverged, and is copied again. */
    private void failBack(ForkedSite old, ForkedSite source) {
        assertThat(old.awaitState(source.link(), TOPIC, State.FAILED).problem()).contains("diverged");
        old.admin().deleteTopic(TOPIC);
        killDuring(old, old.metadataLeader(), () -> old.awaitCopy(source, TOPIC));
        assertEqual(source, old);
    }

    /** Kills a broker while a step begins, and restarts it after the step. */
    private void killDuring(ForkedSite site, int id, Runnable step) {
        CompletableFuture<Void> running = CompletableFuture.runAsync(step, task -> new Thread(task).start());
        site.cluster.kill(id);
        running.join();
        site.recover();
    }

    /** Waits until every partition of the mirror has a record that was written after this call. */
    private static void awaitProgress(Site from, Site to) {
        var patient = await().ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.UNKNOWN_TOPIC));
        List<Long> ends =
                patient.until(() -> from.ends(TOPIC), all -> all.stream().allMatch(end -> end >= 0));
        patient.until(
                () -> to.ends(TOPIC),
                copied -> IntStream.range(0, PARTITIONS).allMatch(number -> copied.get(number) > ends.get(number)));
    }

    private List<String> consume(Site site) {
        List<String> values = site.consume(TOPIC);
        consumed.addAll(values);
        return values;
    }

    private List<String> drain(Site site) {
        List<String> values = site.drain(QUEUE);
        assertThat(values).noneMatch(value -> value.contains("aborted"));
        delivered.addAll(values);
        return values;
    }

    private static Set<String> assertEqual(Site source, Site mirror) {
        Set<String> values = content(source);
        assertThat(Sets.symmetricDifference(values, content(mirror))).isEmpty();
        assertThat(mirror.mirrors().verify(source.link(), TOPIC).differences()).isEmpty();
        return values;
    }

    private static Set<String> content(Site site) {
        List<String> values = site.read(TOPIC);
        assertThat(values).doesNotHaveDuplicates().noneMatch(value -> value.contains("aborted"));
        return Set.copyOf(values);
    }
}
