package io.millrace.broker.ops;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.micrometer.core.instrument.MeterRegistry;
import io.millrace.broker.ops.Metrics.Labelled;
import io.millrace.replication.ShardListener;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class MetricsTest {
    @Test
    void givesPercentilesOfTheFsyncsSinceTheLastCall() {
        try (Metrics metrics = new Metrics()) {
            ShardListener shard = metrics.listener(1, leadership -> {}, topic -> {}, fenced -> {});
            for (int millis = 1; millis <= 100; millis++) {
                shard.forced(millis * 1_000_000L);
            }
            assertThat(metrics.takeForcePercentiles(50, 99))
                    .containsExactly(new double[] {0.050, 0.099}, within(0.001));
            assertThat(metrics.takeForcePercentiles(50)[0]).isNaN();
        }
    }

    /** The registry holds what it reads counters from weakly: a function that nobody else holds must not be it. */
    @Test
    void aCounterGoesOnAfterACollectionOfGarbage() {
        try (Metrics metrics = new Metrics()) {
            AtomicLong figure = new AtomicLong(1);
            metrics.counter("millrace.test", "A figure.", figure::get);
            assertThat(metrics.scrape()).contains("millrace_test_total 1.0");
            collectGarbage();
            figure.set(2);
            assertThat(metrics.scrape()).contains("millrace_test_total 2.0");
        }
    }

    @Test
    void aScrapeDuringAnUpdateHasEachSeriesOnce() {
        try (Metrics metrics = new Metrics()) {
            Consumer<List<Labelled>> gauges = metrics.gauges("millrace.test", "A figure.");
            List<Labelled> rows = IntStream.range(0, 50)
                    .mapToObj(shard -> new Labelled(Map.of("shard", Integer.toString(shard)), 1))
                    .toList();
            gauges.accept(rows);
            CompletableFuture<Void> scrapes = CompletableFuture.runAsync(() -> {
                for (int i = 0; i < 200; i++) {
                    assertThat(metrics.scrape().lines().filter(line -> line.startsWith("millrace_test{")))
                            .hasSameSizeAs(rows);
                }
            });
            while (!scrapes.isDone()) {
                gauges.accept(rows);
            }
            scrapes.join();

            gauges.accept(List.of(new Labelled(Map.of("shard", "1"), 7)));
            assertThat(metrics.values("millrace.test")).containsExactly(new Labelled(Map.of("shard", "1"), 7));
        }
    }

    @Test
    void aShardThatIsOpenedAgainCausesNoWarning() {
        Logger log = (Logger) LoggerFactory.getLogger(MeterRegistry.class);
        ListAppender<ILoggingEvent> warnings = new ListAppender<>();
        warnings.start();
        log.addAppender(warnings);
        try (Metrics metrics = new Metrics()) {
            for (int opened = 0; opened < 2; opened++) {
                metrics.shard(77, () -> null);
                metrics.shardGauge("millrace.test", "A figure.", 77, () -> 1);
            }

            assertThat(metrics.value("millrace.shard.partitions")).isZero();
            assertThat(warnings.list)
                    .noneMatch(event -> event.getFormattedMessage().contains("shard=77"));
        } finally {
            log.detachAppender(warnings);
        }
    }

    @Test
    void aRequestThatArrivesWhileItsEntryIsBuiltHasNotWaited() {
        try (Metrics metrics = new Metrics()) {
            metrics.listener(1, leadership -> {}, topic -> {}, shard -> {}).proposed(1, 0, -5);
            assertThat(metrics.value("millrace.shard.queued")).as("the count").isOne();
        }
    }

    private static void collectGarbage() {
        WeakReference<Object> gone = new WeakReference<>(new Object());
        Awaitility.await().until(() -> {
            System.gc();
            return gone.get() == null;
        });
    }
}
