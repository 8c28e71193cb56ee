package io.millrace.broker.settings;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ConfigLoader;
import io.millrace.broker.leader.PeerTransport;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.management.BrokerDetails;
import io.millrace.management.wire.BrokerWire;
import io.millrace.replication.state.Retention;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Broker 1 has a default retention of one second, and compares it with the others. */
class SettingsSurveyTest implements PeerTransport {
    private static final String SHORT = "defaults.retention-time=1s";

    private final Map<Integer, BrokerConfig> configs = new HashMap<>();
    private final Map<Integer, ErrorCode> failures = new HashMap<>();
    private final Set<Integer> unreachable = new HashSet<>();
    private final ClusterSettings settings = new ClusterSettings(config(SHORT));
    private ClusterImage image = members(3);
    private boolean isCurrent = true;
    private int calls;
    private final SettingsSurvey survey = new SettingsSurvey(
            Router.inCluster(
                    1, new LeaderTable(), this, id -> !unreachable.contains(id), () -> image, System::nanoTime),
            () -> isCurrent,
            settings);

    static BrokerConfig config(String... pairs) {
        ConfigLoader loader =
                new ConfigLoader(2, 1 << 30).set("data-directory=data").set("cluster.seeds=a:1,b:1,c:1");
        Stream.of(pairs).forEach(loader::set);
        return loader.load();
    }

    private static ClusterImage members(int count) {
        List<ShardEntry> shards = List.of(
                new ShardEntry(0, ShardEntry.Kind.METADATA, List.of(1, 2, 3)),
                new ShardEntry(1, ShardEntry.Kind.DATA, List.of(1, 2, 3)));
        ClusterImage image = changed(BrokerTransitions.form(ClusterImage.EMPTY, new UUID(1, 1), shards));
        for (int id = 1; id <= count; id++) {
            image = changed(BrokerTransitions.register(image, BrokerEntry.of(id, id, "", "broker-" + id, 1, null)));
        }
        return image;
    }

    @Override
    @SuppressWarnings("unchecked") // The survey calls only one method.
    public <Q, A> CompletableFuture<A> call(int broker, MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
        calls++;
        if (failures.containsKey(broker)) {
            return CompletableFuture.failedFuture(
                    Fault.of(failures.get(broker), "", "Refused by the test.").asException());
        }
        BrokerConfig config = configs.computeIfAbsent(broker, any -> config());
        return CompletableFuture.completedFuture(
                (A) BrokerWire.encode(new BrokerDetails(broker, "", 0, false, List.of(), config.shown())));
    }

    private void tick(long times) {
        for (int i = 0; i < times; i++) {
            survey.tick();
        }
    }

    private void restart(int broker, String... pairs) {
        unreachable.add(broker);
        tick(1);
        configs.put(broker, config(pairs));
        unreachable.remove(broker);
        tick(1);
    }

    private long retentionMillis() {
        return settings.forDeletion().topics().millis();
    }

    @Test
    void eachSettingHasTheValueThatKeepsTheMost() {
        ClusterSettings mixed = new ClusterSettings(config(SHORT, "defaults.retention-bytes=1MiB"));
        mixed.update(
                Map.of(
                        2,
                                Map.of(
                                        "defaults.retention-time",
                                        "1h",
                                        "backup.retention",
                                        "30d",
                                        "amqp.keep-done-time",
                                        "1s",
                                        "storage.recovery-pause",
                                        "3d"),
                        3,
                                Map.of(
                                        "defaults.retention-bytes",
                                        "0",
                                        "limits.producer-expiry",
                                        "9d",
                                        "amqp.keep-done-bytes",
                                        "1GiB")),
                true);

        assertThat(mixed.forDeletion())
                .isEqualTo(new RetentionSettings(
                        new Retention(3_600_000, Retention.UNLIMITED, 0, 0),
                        Duration.ofDays(30),
                        Duration.ofDays(9),
                        Duration.ofDays(1),
                        1 << 30,
                        Duration.ofDays(3)));
    }

    @Test
    void aLowerValueAppliesWhenTheLastBrokerHasIt() {
        restart(2, "defaults.retention-time=1000ms");
        assertThat(retentionMillis()).isEqualTo(Retention.UNLIMITED);
        assertThat(settings.differences())
                .extracting(SettingDifference::message)
                .containsExactly(
                        "defaults.retention-time differs between the brokers: '1s' on brokers 1, 2; '0ms' on broker 3");

        restart(3, SHORT);
        assertThat(retentionMillis()).isEqualTo(1_000);
        assertThat(settings.differences()).isEmpty();
    }

    @Test
    void nothingExpiresUntilEveryBrokerHasAnsweredOrTimedOut() {
        configs.put(2, config(SHORT));
        unreachable.add(3);
        tick(SettingsSurvey.SILENT_TICKS - 1);
        assertThat(settings.forDeletion()).isEqualTo(RetentionSettings.UNLIMITED);
        assertThat(settings.retention().topics().millis()).isEqualTo(1_000);

        tick(1);
        assertThat(retentionMillis()).isEqualTo(1_000);
    }

    @Test
    void nothingExpiresUntilTheMembersAreKnown() {
        image = ClusterImage.EMPTY;
        isCurrent = false;
        tick(2 * SettingsSurvey.SILENT_TICKS);
        assertThat(settings.forDeletion()).isEqualTo(RetentionSettings.UNLIMITED);
    }

    @Test
    void theValueOfAStoppedBrokerCountsForAMinute() {
        restart(2, SHORT);
        unreachable.add(3);
        tick(SettingsSurvey.SILENT_TICKS - 1);
        assertThat(retentionMillis()).isEqualTo(Retention.UNLIMITED);
        tick(1);
        assertThat(retentionMillis()).isEqualTo(1_000);
    }

    @Test
    void aBrokerThatIsCutOffKeepsTheValuesOfTheOthers() {
        tick(1);
        unreachable.addAll(List.of(2, 3));
        isCurrent = false;
        tick(10 * SettingsSurvey.SILENT_TICKS);
        isCurrent = true;
        tick(1);
        assertThat(retentionMillis()).isEqualTo(Retention.UNLIMITED);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void runningBrokersThatFailTheQueryStillCount(int ticksWithAnswers) {
        tick(ticksWithAnswers);
        failures.put(2, ErrorCode.SHARD_UNAVAILABLE);
        failures.put(3, ErrorCode.SHARD_UNAVAILABLE);
        tick(10 * SettingsSurvey.SILENT_TICKS);
        assertThat(retentionMillis()).isEqualTo(Retention.UNLIMITED);
    }

    @Test
    void anUnnoticedRestartIsFoundLater() {
        tick(1);
        configs.replaceAll((id, before) -> config(SHORT));
        tick(2 * SettingsSurvey.REFRESH_TICKS);
        assertThat(retentionMillis()).isEqualTo(1_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 12, 100})
    void theIdleCallsDoNotGrowWithTheCluster(int brokers) {
        image = members(brokers);
        tick(1);
        calls = 0;
        tick(24 * SettingsSurvey.REFRESH_TICKS);
        assertThat(calls).isEqualTo(24);
        assertThat(retentionMillis()).isEqualTo(Retention.UNLIMITED);
    }
}
