package io.millrace.client.queue;

import com.google.protobuf.ByteString;
import io.millrace.client.queue.JobHandler.Outcome;
import io.millrace.client.queue.QueueBrokers.Target;
import io.millrace.client.transport.BrokerAddress;
import io.millrace.client.transport.TalkStream;
import io.millrace.v1.MessageSettlement;
import io.millrace.v1.QueueMessage;
import io.millrace.v1.SettleAs;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One stream to a broker, with its pings, credit and pending settlements. Owned by the worker's thread. */
final class BrokerLine {
    /** Maximum size of the messages that may arrive before earlier ones are handled. */
    private static final long CREDIT_BYTES = 16 << 20;

    private static final int MAX_SETTLEMENTS = 1_000;
    private static final int MAX_UNANSWERED = 8;

    private final Target target;
    private final BrokerAddress address;
    private final TalkStream<WorkRequest, WorkResponse> stream;

    /** Pings without a response, and earlier ones that deliveries may still refer to; 0 is the Hello. */
    private final TreeMap<Long, Ping> pings = new TreeMap<>();

    private final Deque<Said> outbox = new ArrayDeque<>();
    private final Map<Long, List<List<Said>>> unanswered = new HashMap<>();
    private long lastPing;
    private long lastSettle;
    private long lastHeard = -1;
    private long heardNanos;
    private long credit;
    private long creditBytes;
    private boolean isWelcome;
    private Set<Target> others = Set.of();

    /**
     * When a ping was sent.
     *
     * @param nanos by the clock that determines the end of leases
     * @param machineNanos by the machine's clock, which measures the broker's response time even if a test advances the
     *     other clock
     */
    private record Ping(long nanos, long machineNanos) {}

    /**
     * A pending settlement.
     *
     * @param alone true: it has its own result; false: messages with consecutive offsets may share one
     */
    record Said(HeldJob job, Outcome outcome, long atNanos, boolean alone) {
        private static final Comparator<Said> BY_PLACE = Comparator.comparingInt(
                        (Said said) -> said.job().message().getPartition())
                .thenComparingLong(said -> said.job().message().getOffset());

        SettleAs as() {
            return outcome.settleAs();
        }

        /** Returns whether both settlements can be sent as one. */
        private boolean goesOn(Said before) {
            return isPlain()
                    && before.isPlain()
                    && job.message().getPartition() == before.job().message().getPartition()
                    && job.message().getOffset() == before.job().message().getOffset() + 1;
        }

        private boolean isPlain() {
            return as() == SettleAs.ACK && job.message().getAttempt() == 1 && !alone;
        }
    }

    /** @param address of the broker, or of the one that forwards to it */
    BrokerLine(Target target, BrokerAddress address, TalkStream<WorkRequest, WorkResponse> stream, long machineNanos) {
        this.target = target;
        this.address = address;
        this.stream = stream;
        this.heardNanos = machineNanos;
    }

    Target target() {
        return target;
    }

    BrokerAddress address() {
        return address;
    }

    void hello(JobSettings settings, ByteString session, long nanos, long machineNanos) {
        pings.put(0L, new Ping(nanos, machineNanos));
        stream.send(WorkRequest.newBuilder()
                .setHello(WorkRequest.Hello.newBuilder()
                        .setQueue(settings.queue())
                        .setSessionId(session)
                        .setClientId(settings.clientId())
                        .setPrefetch(settings.capacity()))
                .build());
    }

    boolean isWelcome() {
        return isWelcome;
    }

    /** @param otherLeaders other brokers that lead partitions, as this one knows */
    void welcomed(Set<Target> otherLeaders) {
        isWelcome = true;
        others = otherLeaders;
        heard(0);
    }

    Set<Target> others() {
        return others;
    }

    void ping(long nanos, long machineNanos) {
        pings.put(++lastPing, new Ping(nanos, machineNanos));
        stream.send(WorkRequest.newBuilder()
                .setPing(WorkRequest.Ping.newBuilder().setNumber(lastPing))
                .build());
    }

    /** Called when a ping has a response. Earlier pings are kept for a while, because deliveries may refer to them. */
    void heard(long ping) {
        lastHeard = Math.max(lastHeard, ping);
        heardNanos = Math.max(heardNanos, sent(ping).machineNanos());
        while (pings.size() > 100) {
            pings.pollFirstEntry();
        }
    }

    /** Returns the time since the last ping with a response was sent. */
    long unheardNanos(long machineNanos) {
        return machineNanos - heardNanos;
    }

    /**
     * Returns whether a response has been pending for longer than this. It differs from {@link #unheardNanos}: without
     * a pending ping, no response is due.
     */
    boolean isSilent(long machineNanos, long patienceNanos) {
        Map.Entry<Long, Ping> open = pings.higherEntry(lastHeard);
        return open != null && machineNanos - open.getValue().machineNanos() > patienceNanos;
    }

    /** Returns when a ping was sent, by the clock that determines the end of leases. */
    long sentNanos(long ping) {
        return sent(ping).nanos();
    }

    private Ping sent(long ping) {
        Map.Entry<Long, Ping> sent = pings.floorEntry(ping);
        return sent == null ? pings.firstEntry().getValue() : sent.getValue();
    }

    // ---- credit

    long credit() {
        return credit;
    }

    /**
     * Grants more credit when half of it is used, for messages or for bytes. The broker delivers only while it has
     * credit for both.
     *
     * @param messages the maximum number of messages in total; more than 0
     * @param isCaughtUp whether earlier messages are being handled; otherwise no more bytes are granted, because
     *     messages would accumulate here
     */
    void topUp(long messages, boolean isCaughtUp) {
        long moreMessages = credit <= messages / 2 ? messages - credit : 0;
        long moreBytes = isCaughtUp && creditBytes <= CREDIT_BYTES / 2 ? CREDIT_BYTES - creditBytes : 0;
        if (moreMessages == 0 && moreBytes == 0) {
            return;
        }
        credit += moreMessages;
        creditBytes += moreBytes;
        stream.send(WorkRequest.newBuilder()
                .setCredit(WorkRequest.Credit.newBuilder()
                        .setMessages((int) moreMessages)
                        .setBytes(moreBytes))
                .build());
    }

    void used(QueueMessage message) {
        credit = Math.max(0, credit - 1);
        creditBytes -= message.getSerializedSize();
    }

    void drain() {
        credit = 0;
        creditBytes = 0;
        stream.send(WorkRequest.newBuilder()
                .setDrain(WorkRequest.Drain.getDefaultInstance())
                .build());
    }

    // ---- settlements

    void settle(Said said) {
        outbox.add(said);
    }

    /**
     * Sends the collected settlements, many per request. Acknowledgements of consecutive offsets are combined into one.
     */
    void flush() {
        while (!outbox.isEmpty() && unanswered.size() < MAX_UNANSWERED) {
            List<Said> some = new ArrayList<>();
            while (!outbox.isEmpty() && some.size() < MAX_SETTLEMENTS) {
                some.add(outbox.remove());
            }
            List<List<Said>> runs = runs(some);
            WorkRequest.Settle.Builder settle = WorkRequest.Settle.newBuilder().setId(++lastSettle);
            runs.forEach(run -> settle.addSettlements(settlement(run)));
            unanswered.put(lastSettle, runs);
            stream.send(WorkRequest.newBuilder().setSettle(settle).build());
        }
    }

    private static List<List<Said>> runs(List<Said> some) {
        some.sort(Said.BY_PLACE);
        List<List<Said>> runs = new ArrayList<>();
        int from = 0;
        for (int to = 1; to <= some.size(); to++) {
            if (to == some.size() || !some.get(to).goesOn(some.get(to - 1))) {
                runs.add(some.subList(from, to));
                from = to;
            }
        }
        return runs;
    }

    private static MessageSettlement settlement(List<Said> run) {
        QueueMessage first = run.get(0).job().message();
        Outcome outcome = run.get(0).outcome();
        MessageSettlement.Builder settlement = MessageSettlement.newBuilder()
                .setSettleAs(outcome.settleAs())
                .setPartition(first.getPartition())
                .setOffset(first.getOffset())
                .setAttempt(first.getAttempt())
                .setReason(outcome.reason());
        if (outcome.delayMillis() >= 0) {
            settlement.setDelayMillis(outcome.delayMillis());
        }
        if (run.size() > 1) {
            settlement.setToOffset(first.getOffset() + run.size());
        }
        return settlement.build();
    }

    /**
     * Returns the settlements of a response, in its order. Each list has the settlements that were combined into one.
     * null: the response is a duplicate.
     */
    @Nullable
    List<List<Said>> answered(WorkResponse.Settled settled) {
        return unanswered.remove(settled.getId());
    }

    /** Returns all settlements without a response, when the stream has ended. */
    List<Said> open() {
        List<Said> open = new ArrayList<>(outbox);
        unanswered.values().forEach(runs -> runs.forEach(open::addAll));
        return open;
    }

    boolean isQuiet() {
        return outbox.isEmpty() && unanswered.isEmpty();
    }

    void end() {
        stream.end();
    }

    void cancel(String why) {
        stream.cancel(why, null);
    }
}
