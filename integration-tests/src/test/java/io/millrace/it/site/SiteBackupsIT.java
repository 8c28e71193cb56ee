package io.millrace.it.site;

import static io.millrace.it.site.Shop.PARTITIONS;
import static io.millrace.it.site.Shop.QUEUE;
import static io.millrace.it.site.Shop.TOPIC;
import static io.millrace.it.site.Site.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Failures;
import io.millrace.client.NewTopic;
import io.millrace.client.QueueSettings;
import io.millrace.client.admin.Backups;
import io.millrace.error.ErrorCode;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Links between sites that are restored from their backups, or have offloaded their records. */
@Nightly
@Timeout(600)
class SiteBackupsIT {
    private final List<String> committed = new ArrayList<>();
    private LocalSite east;
    private LocalSite west;

    @BeforeEach
    void start(@TempDir Path home) throws IOException {
        east = site(home, "east");
        west = site(home, "west");
        east.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS));
        east.client().queues().create(QUEUE, TOPIC, true, QueueSettings.DEFAULT);
        write(east, "finished");
        finish(east, committed);
    }

    private static LocalSite site(Path home, String name) throws IOException {
        Path store = Files.createDirectory(home.resolve(name + "-store"));
        return new LocalSite(home, name, "object-store.url=" + store, "backup.interval=1d");
    }

    @AfterEach
    void stop() {
        west.close();
        east.close();
    }

    @Test
    void aRestoredMirrorContinuesAtItsRestorePoint() throws IOException {
        List<String> first = write(east, "first");
        link();
        east.mirrors().create(west.everything());
        backUp(west);
        finish(east, first);
        finish(east, write(east, "after the backup"));
        List<String> waiting = write(east, "waiting");
        west.awaitCopy(east, TOPIC);

        restore(west);
        assertThat(west.mirrors().describe(east.link()).link().paused()).isTrue();
        assertThat(west.client().queues().explain(QUEUE).get(0).message()).contains("until its topic is promoted");
        west.run("mirror", "resume", east.link());
        switchSites(east, west, waiting);

        // The restored site is another cluster, so the link to it must be replaced.
        awaitOtherCluster(east, west);
        east.run("mirror", "delete", west.link());
        east.mirrors().create(west.everything());
        String id = east.admin().describeTopic(TOPIC).id();
        switchSites(west, east, write(west, "in the west"));
        assertThat(east.admin().describeTopic(TOPIC).id()).isEqualTo(id);
    }

    @Test
    void aMirrorKeepsTheRecordsThatItsRestoredSourceLacks() throws IOException {
        backUp(east);
        List<String> waiting = write(east, "after the backup");
        link();

        restore(east);
        // These are beyond the mirror's last records.
        Shop.write(east, "other");
        Shop.write(east, "more");
        awaitOtherCluster(west, east);
        west.failOver(east);
        assertThat(west.read(TOPIC)).containsExactlyInAnyOrderElementsOf(committed);
        finish(west, waiting);

        west.run("mirror", "delete", east.link());
        east.mirrors().create(west.everything());
        await().untilAsserted(() -> assertThat(
                        east.mirrors().describe(west.link(), TOPIC).problem())
                .contains("already exists"));
        east.admin().deleteTopic(TOPIC);
        switchSites(west, east, write(west, "in the west"));
    }

    @Test
    void offloadedRecordsAreCopiedVerifiedAndContinued() {
        offload(east);
        List<String> waiting = write(east, "waiting");
        link();
        finish(east, waiting);
        west.awaitPending(QUEUE, 0);
        offload(west);
        west.close();
        west.start();
        switchSites(east, west, write(east, "after the restart"));

        east.drain(QUEUE); // a queue keeps its unfinished messages on disk
        offload(east);
        finish(west, write(west, "in the west"));
        offload(west);
        east.mirrors().create(west.everything());
        switchSites(west, east, write(west, "last"));
    }

    private List<String> write(Site site, String name) {
        List<String> values = Shop.write(site, name);
        committed.addAll(values);
        return values;
    }

    /** The group and the queue receive exactly these records. */
    private static void finish(Site site, List<String> expected) {
        assertThat(site.consume(TOPIC)).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(site.drain(QUEUE)).containsExactlyInAnyOrderElementsOf(expected);
    }

    /** Creates the link in the west, and waits until it has copied the records, the group and the queue. */
    private void link() {
        west.mirrors().create(east.everything());
        west.awaitCopy(east, TOPIC);
        await().ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.UNKNOWN_GROUP, ErrorCode.UNKNOWN_QUEUE))
                .untilAsserted(() -> {
                    assertThat(positions(west)).isEqualTo(positions(east));
                    assertThat(pending(west)).isEqualTo(pending(east));
                });
    }

    private static List<Long> positions(Site site) {
        return site.admin().positions("billing", TOPIC).stream()
                .map(one -> one.position())
                .toList();
    }

    private static List<Long> pending(Site site) {
        return site.client().queues().describe(QUEUE).partitions().stream()
                .map(one -> one.pending())
                .toList();
    }

    private void switchSites(Site from, Site to, List<String> waiting) {
        to.awaitCopy(from, TOPIC);
        from.admin().setReadOnly(TOPIC, true);
        to.promote(from, TOPIC);
        assertThat(to.mirrors().verify(from.link(), TOPIC)).satisfies(comparison -> {
            assertThat(comparison.differences()).isEmpty();
            assertThat(comparison.records()).isEqualTo(committed.size());
        });
        assertThat(to.read(TOPIC)).containsExactlyInAnyOrderElementsOf(committed);
        finish(to, waiting);
    }

    private static void awaitOtherCluster(Site site, Site source) {
        await().untilAsserted(() -> assertThat(site.mirrors().describe(source.link()))
                .matches(link -> link.link().paused() && link.problem().contains("is now cluster")));
    }

    private static void backUp(Site site) {
        await().ignoreExceptionsMatching(Failures::isRetriable)
                .until(() -> site.admin().backups().status().state() == Backups.State.ACTIVE);
        site.run("backup", "create");
    }

    private static void restore(LocalSite site) throws IOException {
        site.replace();
        await().ignoreExceptionsMatching(Failures::isRetriable)
                .until(() -> site.admin().backups().status().state() == Backups.State.ACTIVE);
        site.run("backup", "restore");
    }

    private static void offload(Site site) {
        site.admin().alterTopicConfig(TOPIC, Map.of("local.retention.bytes", "0"), List.of());
        backUp(site);
        await().untilAsserted(() -> assertThat(site.admin().describeTopic(TOPIC).partitions())
                .allMatch(one -> one.bytes() > 0 && one.offloadedBytes() == one.bytes()));
    }
}
