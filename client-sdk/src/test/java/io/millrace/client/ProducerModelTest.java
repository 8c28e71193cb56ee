package io.millrace.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.error.Effect;
import io.millrace.record.Compression;
import io.millrace.record.LogRecord;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The real producer under random changes of links, addresses, leaders, limits and credentials, with callbacks that
 * misbehave. Every send ends once with a true outcome, and whatever can succeed is stored, in order and once. Each
 * failure of a send whose future is ignored is reported by one flush or close.
 */
@Timeout(120)
class ProducerModelTest {
    private static final int SMALLEST_LIMIT = 4_000;

    @TempDir
    Path directory;

    @Seeds(60)
    @AlsoNightly
    void everySendEndsWithATrueOutcomeAndWhatCanSucceedDoes(long seed) throws IOException {
        try (FakeCluster cluster = new FakeCluster()) {
            Run run = new Run(cluster, new SplittableRandom(seed), directory.resolve("token"));
            for (int i = 0; i < 25; i++) {
                run.step();
            }
            run.finish();
        }
    }

    private static final class Send {
        private final boolean isInvalid;
        private final boolean isLarge;
        private final AtomicInteger calls = new AtomicInteger();
        private volatile @Nullable RecordMetadata stored;
        private volatile @Nullable MillraceException error;

        /** The future of a send without a callback. It is not read until the producer is closed. */
        private @Nullable CompletableFuture<RecordMetadata> ignored;

        Send(boolean isInvalid, boolean isLarge) {
            this.isInvalid = isInvalid;
            this.isLarge = isLarge;
        }

        void readIgnored() {
            if (ignored != null) {
                var _ = ignored.whenComplete((metadata, failure) -> {
                    stored = metadata;
                    error = (MillraceException) failure;
                    calls.incrementAndGet();
                });
            }
        }
    }

    private static final class Run {
        private final FakeCluster cluster;
        private final SplittableRandom random;
        private final Path tokenFile;
        private final Producer producer;
        private final List<Send> sends = new ArrayList<>();

        /** Whether the faults outlast the delivery timeout. */
        private final boolean isHopeless;

        private int tokens;

        /** The number of failed records that flush and close have reported. */
        private long reported;

        /** Whether a send that was checked has an unknown outcome. */
        private boolean hadUnknown;

        Run(FakeCluster cluster, SplittableRandom random, Path tokenFile) throws IOException {
            this.cluster = cluster;
            this.random = random;
            this.tokenFile = tokenFile;
            this.isHopeless = random.nextInt(8) == 0;
            cluster.create(random.nextInt(1, 5));
            cluster.state.validates = true;
            cluster.state.token = "0";
            renewToken();
            MillraceClient client = cluster.connect(cluster.config().tokenFile(tokenFile));
            client.cluster().topic("t", TimeUnit.MINUTES.toNanos(1));
            this.producer = client.newProducer(ProducerConfig.builder()
                    .batchBytes(1 << random.nextInt(10, 18))
                    .compression(random.nextInt(4) == 0 ? Compression.GZIP : Compression.NONE)
                    .requestTimeout(Duration.ofMillis(300))
                    .retryBackoff(Duration.ofMillis(1))
                    .retryBackoffMax(Duration.ofMillis(10))
                    .deliveryTimeout(isHopeless ? Duration.ofMillis(200) : Duration.ofMinutes(1))
                    .maxRequestsInFlight(random.nextInt(1, 9))
                    .maxBatchesInFlight(random.nextInt(1, 6))
                    .build());
        }

        void step() throws IOException {
            FakeLink link = cluster.links.get(random.nextInt(2));
            switch (random.nextInt(40)) {
                case 0, 1 -> link.cut();
                case 2, 3, 4 -> link.heal();
                case 5 -> link.bytesPerSecond = random.nextBoolean() ? 1_000_000 : 0;
                case 6, 7 -> cluster.lead(random.nextInt(cluster.partitions()), random.nextInt(1, 3));
                case 8, 9, 10 -> cluster.state.maxBatchBytes = SMALLEST_LIMIT << random.nextInt(6);
                case 11 -> cluster.swap(random.nextInt(4) == 0);
                case 12 -> expireToken(link);
                case 13, 14 -> renewToken();
                case 15 -> grow();
                case 16 -> flushWhileInterrupted();
                case 17, 18, 19, 20, 21 -> LockSupport.parkNanos(random.nextInt(5_000_000));
                default -> IntStream.range(0, random.nextInt(1, 40)).forEach(any -> send());
            }
        }

        private void grow() {
            int before = cluster.partitions();
            int added = before <= 4 && random.nextBoolean() ? before : 1;
            cluster.state.addPartitions("t", added);
        }

        private void expireToken(FakeLink link) {
            cluster.state.token = Integer.toString(++tokens);
            link.cut(); // A broker ends the streams of an expired token.
            link.heal();
        }

        private void renewToken() throws IOException {
            Path next = Files.writeString(tokenFile.resolveSibling("next"), Integer.toString(tokens));
            Files.move(next, tokenFile, StandardCopyOption.ATOMIC_MOVE);
        }

        private void flushWhileInterrupted() {
            Thread.currentThread().interrupt();
            try {
                producer.flush();
            } catch (CancelledException e) {
                assertThat(Thread.currentThread().isInterrupted()).isTrue();
            } catch (MillraceException e) {
                countReported(e);
            } finally {
                Thread.interrupted();
            }
        }

        private void countReported(MillraceException report) {
            reported +=
                    Long.parseLong(report.reason().substring(0, report.reason().indexOf(' ')));
        }

        private void send() {
            Send send = new Send(random.nextInt(100) == 0, random.nextInt(100) == 0);
            byte[] value = new byte[send.isLarge ? 3 * SMALLEST_LIMIT : random.nextInt(8, 600)];
            random.nextBytes(value);
            ByteBuffer.wrap(value).putInt(sends.size()).put(value.length - 1, send.isInvalid ? FakeState.INVALID : 0);
            ProducerRecord record = ProducerRecord.of("t", random.nextBoolean() ? null : new byte[] {value[4]}, value);
            sends.add(send);
            if (random.nextInt(4) == 0) {
                send.ignored = producer.send(record);
                return;
            }
            int mischief = random.nextInt(300);
            producer.send(record, (stored, error) -> {
                send.stored = stored;
                send.error = error;
                send.calls.incrementAndGet();
                switch (mischief) {
                    case 0 -> throw new StackOverflowError("from a callback");
                    case 1 -> ProducerRecoveryTest.<RuntimeException>raise(new IOException("from a callback"));
                    case 2 -> Thread.currentThread().interrupt();
                    case 3 -> producer.flush();
                    default -> {}
                }
            });
        }

        void finish() throws IOException {
            if (!isHopeless) {
                cluster.swap(false);
                cluster.links.forEach(FakeLink::heal);
                renewToken();
            }
            await().atMost(Duration.ofSeconds(30))
                    .pollInterval(Duration.ofMillis(2))
                    .pollInSameThread()
                    .until(() -> sends.stream()
                            .allMatch(each -> each.ignored == null ? each.calls.get() > 0 : each.ignored.isDone()));
            try {
                producer.close();
            } catch (MillraceException e) {
                countReported(e);
            }
            sends.forEach(Send::readIgnored);
            assertThat(reported)
                    .as("reported failures")
                    .isEqualTo(sends.stream()
                            .filter(each -> each.ignored != null && each.error != null)
                            .count());
            Map<Integer, String> places = new HashMap<>();
            for (int partition = 0; partition < cluster.partitions(); partition++) {
                int last = -1;
                for (LogRecord record : cluster.records(partition)) {
                    int number = ByteBuffer.wrap(requireNonNull(record.value())).getInt();
                    assertThat(number).as("order in partition %d", partition).isGreaterThan(last);
                    assertThat(places.put(number, partition + "/" + record.offset()))
                            .as("another copy")
                            .isNull();
                    last = number;
                }
            }
            for (int number = 0; number < sends.size(); number++) {
                check(sends.get(number), places.get(number));
            }
        }

        private void check(Send send, @Nullable String place) {
            assertThat(send.calls).hasValue(1);
            RecordMetadata stored = send.stored;
            if (stored != null) {
                assertThat(place).isEqualTo(stored.partition() + "/" + stored.offset());
                return;
            }
            MillraceException error = requireNonNull(send.error);
            boolean isUnknown = error.effect() == Effect.UNKNOWN;
            assertThat(place == null || isUnknown)
                    .as("a stored record failed with %s", error)
                    .isTrue();
            // A batch that may be stored cannot be split.
            boolean isInevitable = switch (error.code()) {
                case INVALID_RECORD -> send.isInvalid || isUnknown;
                case BATCH_TOO_LARGE -> send.isLarge || isUnknown;
                case DEADLINE_EXCEEDED -> isHopeless;
                // A producer whose first batch has failed looks to the broker like one that has expired.
                case SESSION_EXPIRED -> isUnknown && hadUnknown;
                default -> false;
            };
            assertThat(isInevitable)
                    .as("a record could have succeeded, but failed with %s", error)
                    .isTrue();
            hadUnknown |= isUnknown;
        }
    }
}
