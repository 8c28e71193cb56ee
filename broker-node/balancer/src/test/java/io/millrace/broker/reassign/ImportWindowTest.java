package io.millrace.broker.reassign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.leader.CallClock;
import io.millrace.broker.reassign.ImportWindow.Reply;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.ImportCommand;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.ImportResponse;
import io.millrace.testing.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ImportWindowTest {
    private static final ByteString PAYLOAD = ByteString.copyFrom(new byte[100_000]);

    private final Target target = new Target();
    private final ImportWindow window = new ImportWindow(target);

    /** Applies only the next import, as a shard of any release does. Requests arrive in a random order. */
    private static final class Target implements ImportWindow.Link {
        final List<Runnable> inFlight = new ArrayList<>();
        Admission admission = new Admission(64 << 20, 1, Duration.ofMinutes(1));
        Random random = new Random(0);
        long windowBytes = 850_000;
        int faultPercent;
        boolean hasEnded;
        long next;

        @Override
        public @Nullable Grant reserve(long bytes) {
            return admission.trySpare(Caller.BROKER, Lane.FORWARD, bytes);
        }

        @Override
        public CompletableFuture<Reply> send(ImportRequest request) {
            CompletableFuture<Reply> reply = new CompletableFuture<>();
            if (isFaulty()) {
                fail(reply, ErrorCode.UNKNOWN_OUTCOME); // The request still arrives, maybe much later.
            }
            inFlight.add(() -> receive(request, reply));
            return reply;
        }

        private void receive(ImportRequest request, CompletableFuture<Reply> reply) {
            long sequence = request.getCommand().getSequence();
            if (isFaulty()) {
                fail(reply, ErrorCode.OVERLOADED);
            } else if (hasEnded || sequence > next || sequence < next - 1) {
                fail(reply, ErrorCode.FENCED);
            } else {
                boolean isAgain = sequence == next && isFaulty();
                next = isAgain ? next : sequence + 1;
                reply.complete(new Reply(request, response().setAgain(isAgain).build(), 0));
            }
        }

        ImportResponse.Builder response() {
            return ImportResponse.newBuilder().setWindowBytes(windowBytes);
        }

        private boolean isFaulty() {
            return random.nextInt(100) < faultPercent;
        }

        private static void fail(CompletableFuture<Reply> reply, ErrorCode code) {
            reply.completeExceptionally(Fault.of(code, "", "injected").asException());
        }

        @Override
        public Reply await(CompletableFuture<Reply> attempt) {
            while (!attempt.isDone()) {
                inFlight.remove(random.nextInt(inFlight.size())).run();
            }
            try {
                return attempt.join();
            } catch (CompletionException e) {
                if (e.getCause() instanceof FaultException fault) {
                    throw fault;
                }
                throw e;
            }
        }
    }

    private static ImportRequest request(long sequence) {
        return ImportRequest.newBuilder()
                .setCommand(ImportCommand.newBuilder().setId(1).setSequence(sequence))
                .setPayload(PAYLOAD)
                .build();
    }

    /** Returns how many imports the window sends without a response. */
    private int fill() {
        window.resize(target.response().build());
        while (window.offer(request(window.size()))) {
            assertThat(target.inFlight).hasSize(window.size());
        }
        return target.inFlight.size();
    }

    @Test
    void theTargetLimitsTheImportsInFlight() {
        assertThat(fill()).isEqualTo(8);

        window.close();
        assertThat(target.admission.usedBytes(Lane.FORWARD)).isZero();
    }

    @Test
    void theMemoryOfTheSourceLimitsTheImportsInFlight() {
        target.admission = new Admission(1 << 20, 1, Duration.ofMinutes(1));

        assertThat(fill()).isBetween(1, 4);
    }

    @Test
    void aTargetThatOffersNoWindowGetsNoOverlappingImports() {
        target.windowBytes = 0;

        assertThat(fill()).isZero();
    }

    @Seeds(20)
    void everyImportIsAppliedAndNoneCancelsTheReassignment(long seed) {
        target.random = new Random(seed);
        target.faultPercent = 10;
        window.resize(target.response().build());
        int count = 500;
        for (int sent = 0; sent < count || window.size() > 0; ) {
            if (sent < count && window.offer(request(sent))) {
                sent++;
                continue;
            }
            try {
                var _ = window.awaitOldest(0);
            } catch (FaultException e) {
                assertThat(e.fault().code()).isNotEqualTo(ErrorCode.FENCED);
            }
            assertThat(target.next).isGreaterThanOrEqualTo(sent - window.size());
        }
        assertThat(target.next).isEqualTo(count);
        assertThat(target.admission.usedBytes(Lane.FORWARD)).isZero();
    }

    @Test
    void theEndOfTheReassignmentIsReported() {
        target.hasEnded = true;
        int attempts = 2 * fill();

        assertThatThrownBy(() -> IntStream.range(0, attempts).forEach(i -> {
                    assertThat(window.awaitOldest(0)).isNull();
                    assertThat(window.offer(request(8))).isFalse();
                }))
                .isInstanceOfSatisfying(
                        FaultException.class, e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.FENCED));
    }

    @Test
    void anImportThatOvertakesWaitsForItsPredecessorOrATimeout() {
        List<CompletableFuture<Boolean>> timers = new ArrayList<>();
        ImportOrder order = new ImportOrder(new CallClock() {
            @Override
            public long getAsLong() {
                return 0;
            }

            @Override
            public CompletableFuture<Boolean> after(long delayNanos) {
                timers.add(new CompletableFuture<>());
                return timers.get(timers.size() - 1);
            }
        });
        List<CompletableFuture<Boolean>> turns = IntStream.range(0, 4)
                .mapToObj(i ->
                        order.turn(request(i).toBuilder().setOverlaps(i > 0).build()))
                .toList();
        assertThat(turns).map(CompletableFuture::isDone).containsExactly(true, false, false, false);

        order.passed(request(0));
        assertThat(turns).map(CompletableFuture::isDone).containsExactly(true, true, false, false);

        timers.get(2).complete(true);
        assertThat(turns).map(CompletableFuture::isDone).containsExactly(true, true, false, true);
    }
}
