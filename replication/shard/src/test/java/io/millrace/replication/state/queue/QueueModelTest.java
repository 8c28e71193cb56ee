package io.millrace.replication.state.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.internal.v1.QueueCommand;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueChange.Range;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueRecord.State;
import io.millrace.replication.state.queue.QueueResult.Outcome;
import io.millrace.replication.state.queue.QueueResult.Verdict;
import io.millrace.storage.index.MemoryRows;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The rows of a queue against a plain map of records, under random changes, some of them lost, some sent twice. */
class QueueModelTest {
    private static final int PARTITION = 3;
    private static final UUID QUEUE = new UUID(7, 8);
    private static final int MAX_FAILURES = 3;
    private static final List<Kind> KINDS = List.of(Kind.values());

    /** A record as the contract has it. */
    private static final class Model {
        RecordFacts facts;
        boolean hasRow;

        /** Nobody gets it before. */
        long due;

        /** Given up while somebody had it. */
        boolean isPurged;

        State state = State.LEASED;
        int attempt = 1;
        int failures;

        @Nullable
        Kind ended = Kind.ACK;

        Model(long offset) {
            facts = new RecordFacts(offset % 7, (int) (offset % 3), offset % 5);
        }
    }

    private final MemoryRows rows = new MemoryRows();
    private final Map<Long, Model> records = new TreeMap<>();
    private final BitSet holes = new BitSet();
    private long start;
    private long logEnd;
    private long horizon;
    private long acked;
    private long expired;
    private long surplus;
    private long purgedTo;
    private Range again = Range.EMPTY;
    private long time = 1_000;

    private QueueResult apply(QueueChange change) {
        time++;
        QueueCommand.Builder wire = QueueCommand.newBuilder();
        QueueChangeCodec.encode(change, wire);
        try {
            QueueChange read =
                    QueueChangeCodec.decode(QueueCommand.parseFrom(wire.build().toByteArray()));
            assertThat(read).isEqualTo(change);
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
        return QueueCommands.apply(PARTITION, QUEUE, change, start, logEnd, time, rows);
    }

    @Test
    void keysAreParkedByTheirHashUntilTheyAreNot() {
        apply(new QueueChange.Attach(true));
        ParkedKey ada = new ParkedKey(ByteString.copyFromUtf8("ada"), "why", 0);
        assertThat(apply(new QueueChange.Park(-3, ada))).isEqualTo(new QueueResult.Parked(true));
        assertThat(apply(new QueueChange.Park(-3, ada))).isEqualTo(new QueueResult.Parked(false));
        assertThat(mark().orders().revision()).isEqualTo(1);
        assertThat(QueueRows.parked(rows, PARTITION, QUEUE))
                .containsOnly(Map.entry(-3L, new ParkedKey(ada.key(), "why", 1_002)));
        assertThat(apply(new QueueChange.Park(-3, null))).isEqualTo(new QueueResult.Parked(true));
        assertThat(QueueRows.parked(rows, PARTITION, QUEUE)).isEmpty();
    }

    @Test
    void whatWasPublishedForLaterIsMovedBeforeTheQueueHasMetIt() {
        apply(new QueueChange.Attach(true));
        logEnd = 5;
        QueueChange.Delayed to = new QueueChange.Delayed(3, 9_000, RecordFacts.NONE);
        assertThat(apply(new QueueChange.Postpone(to, time, false)))
                .as("it is due by now, and may be on its way")
                .isEqualTo(new QueueResult.Postponed(State.READY));
        assertThat(apply(new QueueChange.Postpone(to, 5_000, false))).isEqualTo(new QueueResult.Postponed(null));
        List<QueueRecord> known = new ArrayList<>();
        QueueRows.goingOn(rows, PARTITION, QUEUE, 0, known::add);
        assertThat(known)
                .singleElement()
                .satisfies(one -> assertThat(one.dueMicros()).isEqualTo(9_000));
        assertThat(apply(new QueueChange.Postpone(to, 5_000, true))).isEqualTo(new QueueResult.Postponed(null));
        assertThat(apply(new QueueChange.Postpone(to, 5_000, true))).isEqualTo(new QueueResult.Postponed(State.ACKED));
        assertThat(mark().counts().returned()).isZero();
    }

    @Test
    void whatIsUrgentIsLeasedWithARowAndWhatItOvertakesStaysUntouched() {
        apply(new QueueChange.Attach(true));
        logEnd = 10;
        QueueChange.Delayed urgent = new QueueChange.Delayed(3, 0, new RecordFacts(null, 9, 0));
        QueueResult.Leased leased =
                (QueueResult.Leased) apply(new QueueChange.Lease(0, List.of(3L), List.of(), List.of(urgent)));
        assertThat(leased.again()).singleElement().satisfies(one -> {
            assertThat(one.state()).isEqualTo(State.LEASED);
            assertThat(one.attempt()).isEqualTo(1);
        });
        assertThat(mark().horizon()).as("nobody has had those before it").isZero();
        apply(new QueueChange.Settle(List.of(Settlement.of(Kind.ACK, 3, 1)), 0));
        apply(new QueueChange.Lease(3, List.of(), List.of(), List.of()));
        apply(new QueueChange.Settle(List.of(new Settlement(Kind.ACK, 0, 3, 1, 0, "", RecordFacts.NONE)), 0));
        assertThat(mark().low()).isEqualTo(4);
        assertThat(mark().horizon()).isEqualTo(4);
        assertThat(mark().counts().acked()).isEqualTo(4);
    }

    @Test
    void ofARunInWhichOneLeaseIsOverTheOthersAreDone() {
        apply(new QueueChange.Attach(true));
        logEnd = 5;
        apply(new QueueChange.Lease(5, List.of(), List.of(), List.of()));
        apply(new QueueChange.Settle(List.of(Settlement.of(Kind.RETRY, 2, 1)), 0));
        Settlement run = new Settlement(Kind.ACK, 0, 5, 1, 0, "", RecordFacts.NONE);
        QueueResult.Settled settled = (QueueResult.Settled) apply(new QueueChange.Settle(List.of(run), 0));
        assertThat(settled.outcomes()).singleElement().satisfies(one -> {
            assertThat(one.verdict()).isEqualTo(Verdict.LEASE_EXPIRED);
            assertThat(one.record().offset()).isEqualTo(2);
        });
        assertThat(mark().counts().acked()).isEqualTo(4);
        assertThat(mark().counts().returned()).isEqualTo(1);
        assertThat(mark().low()).isEqualTo(5);
    }

    @Test
    void whatWasNotHandedOutIsFreeOnceNobodyHasAnything() {
        apply(new QueueChange.Attach(true));
        logEnd = 20;
        apply(new QueueChange.Lease(10, List.of(), List.of(), List.of()));
        apply(new QueueChange.Settle(
                List.of(new Settlement(Kind.ACK, 0, 2, 1, 0, "", RecordFacts.NONE), Settlement.of(Kind.ACK, 5, 1)), 0));
        assertThat(mark().horizon()).isEqualTo(10);
        assertThat(apply(new QueueChange.Rest())).isEqualTo(new QueueResult.Rested());
        assertThat(mark().low()).isEqualTo(2);
        assertThat(mark().horizon()).isEqualTo(2);
        QueueResult.Settled late = (QueueResult.Settled) apply(
                new QueueChange.Settle(List.of(Settlement.of(Kind.ACK, 3, 1), Settlement.of(Kind.ACK, 5, 1)), 0));
        assertThat(late.outcomes())
                .extracting(Outcome::verdict)
                .containsExactly(Verdict.LEASE_EXPIRED, Verdict.ALREADY);
        apply(new QueueChange.Lease(5, List.of(), List.of(), List.of()));
        apply(new QueueChange.Settle(List.of(new Settlement(Kind.ACK, 2, 5, 1, 0, "", RecordFacts.NONE)), 0));
        assertThat(mark().low()).as("what was done before counts").isEqualTo(6);
    }

    @Seeds(60)
    @AlsoNightly
    void agreesWithAMapOfRecords(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        start = random.nextInt(3_000);
        logEnd = start;
        horizon = start;
        assertThat(apply(QueueChange.Lease.NOTHING)).isInstanceOf(QueueResult.Unknown.class);
        apply(new QueueChange.Attach(true));
        for (int step = 0; step < 400; step++) {
            logEnd += random.nextInt(30);
            switch (random.nextInt(15)) {
                case 0, 1, 2 -> handOut(random);
                case 3, 4 -> handOutAgain(random);
                case 5, 6, 7 -> settle(random);
                case 8, 9 -> retire(random);
                case 10 -> rewind(random);
                case 11 -> redo(random);
                case 12 -> giveUp(random);
                case 13 -> postpone(random);
                default -> redrive(random);
            }
            if (step % 20 == 0) {
                check();
            }
        }
        check();
        assertThat(apply(new QueueChange.Attach(false)))
                .as("it stays where it is")
                .isEqualTo(new QueueResult.Attached(false));
    }

    private QueueMark mark() {
        return Objects.requireNonNull(QueueRows.mark(rows, PARTITION, QUEUE));
    }

    private void handOut(SplittableRandom random) {
        long to = Math.min(logEnd, horizon + random.nextInt(100));
        List<Range> gaps = new ArrayList<>();
        for (long offset = horizon; offset < to; offset++) {
            if (random.nextInt(20) == 0) {
                long end = Math.min(to, offset + 1 + random.nextInt(5));
                gaps.add(new Range(offset, end));
                holes.set((int) offset, (int) end);
                offset = end;
            }
        }
        List<QueueChange.Delayed> later = new ArrayList<>();
        for (long offset = horizon; offset < to; offset++) {
            if (!holes.get((int) offset)) {
                Model model = new Model(offset);
                if (random.nextInt(10) == 0) {
                    model.state = State.READY;
                    model.attempt = 0;
                    model.ended = null;
                    model.hasRow = true;
                    model.due = time + 5;
                    later.add(new QueueChange.Delayed(offset, model.due, model.facts));
                }
                records.put(offset, model);
            }
        }
        horizon = to;
        QueueChange.Lease lease = new QueueChange.Lease(to, List.of(), gaps, later);
        apply(lease);
        if (random.nextBoolean()) {
            apply(lease);
        }
    }

    private void handOutAgain(SplittableRandom random) {
        List<Long> some = some(random, 10);
        QueueResult.Leased leased = (QueueResult.Leased) apply(new QueueChange.Lease(0, some, List.of(), List.of()));
        for (int i = 0; i < some.size(); i++) {
            Model model = Objects.requireNonNull(records.get(some.get(i)));
            if (model.state == State.READY && model.due <= time) {
                model.state = State.LEASED;
                model.attempt++;
            }
            same(leased.again().get(i), model);
        }
    }

    /** Those that are not acked are met more often. */
    private List<Long> some(SplittableRandom random, int most) {
        List<Long> from = records.entrySet().stream()
                .filter(one -> one.getValue().state != State.ACKED || random.nextInt(50) == 0)
                .map(Map.Entry::getKey)
                .toList();
        List<Long> some = new ArrayList<>();
        for (int i = 0; i < most && !from.isEmpty(); i++) {
            long offset = from.get(random.nextInt(from.size()));
            if (!some.contains(offset)) {
                some.add(offset);
            }
        }
        return some;
    }

    private void settle(SplittableRandom random) {
        List<Settlement> settlements = new ArrayList<>();
        for (long offset : some(random, 20)) {
            Model model = Objects.requireNonNull(records.get(offset));
            Kind kind = random.nextBoolean() ? Kind.ACK : KINDS.get(random.nextInt(KINDS.size()));
            int attempt = random.nextInt(5) == 0 ? 1 + random.nextInt(3) : Math.max(1, model.attempt);
            settlements.add(new Settlement(kind, offset, offset + 1, attempt, 0, "why " + offset, model.facts));
        }
        QueueChange.Settle settle = new QueueChange.Settle(settlements, MAX_FAILURES);
        MemoryRows before = rows.copy();
        List<Outcome> outcomes = ((QueueResult.Settled) apply(settle)).outcomes();
        assertThat(before).isNotSameAs(rows);
        for (int i = 0; i < settlements.size(); i++) {
            Settlement one = settlements.get(i);
            Model model = Objects.requireNonNull(records.get(one.from()));
            assertThat(outcomes.get(i).verdict())
                    .as("%s of %s", one, outcomes.get(i))
                    .isEqualTo(expected(one, model));
            same(outcomes.get(i).record(), model);
        }
        if (random.nextBoolean()) { // the answer was lost
            QueueResult again = apply(settle);
            assertThat(((QueueResult.Settled) again).outcomes())
                    .allMatch(outcome -> outcome.verdict() != Verdict.DONE || isExtension(outcome));
        }
    }

    /** Of records that somebody had, and of such that nobody has come to yet. */
    private void retire(SplittableRandom random) {
        boolean keep = random.nextBoolean();
        boolean isSurplus = random.nextInt(4) == 0;
        State next = !keep ? State.ACKED : isSurplus ? State.DEAD : State.EXPIRED;
        List<QueueChange.Retired> some = new ArrayList<>();
        int retired = 0;
        for (long offset : some(random, 5)) {
            Model model = Objects.requireNonNull(records.get(offset));
            some.add(new QueueChange.Retired(offset, model.facts.withoutExpiry()));
            // It may be leased, for all that the rows say: the leader knows better.
            if (model.state == State.READY || model.state == State.LEASED) {
                retire(model, next);
                retired++;
            }
        }
        for (; horizon < logEnd && random.nextInt(3) > 0; horizon++) {
            Model model = new Model(horizon);
            records.put(horizon, model);
            some.add(new QueueChange.Retired(horizon, model.facts.withoutExpiry()));
            retire(model, next);
            retired++;
        }
        surplus += isSurplus ? retired : 0;
        expired += isSurplus ? 0 : retired;
        QueueChange.Cause cause = isSurplus ? QueueChange.Cause.TOO_MANY : QueueChange.Cause.TIME_OVER;
        QueueChange.Retire retire = new QueueChange.Retire(some, cause, keep, "late");
        assertThat(((QueueResult.Retired) apply(retire)).records()).isEqualTo(retired);
        if (random.nextBoolean()) {
            assertThat(((QueueResult.Retired) apply(retire)).records()).isZero();
        }
    }

    private void rewind(SplittableRandom random) {
        if (random.nextInt(4) > 0) {
            return; // else hardly anything would ever be done
        }
        long to = Math.max(0, logEnd - random.nextInt(300));
        again = Range.of(Math.max(start, to), logEnd);
        assertThat(apply(new QueueChange.Rewind(to))).isEqualTo(new QueueResult.Rewound(again));
        if (!again.isEmpty()) {
            purgedTo = Math.min(purgedTo, again.from());
            records.forEach((offset, model) -> model.isPurged &= offset < again.from());
        }
    }

    /** Some steps of a rewind, each maybe twice, and some of one that is not under way any more. */
    private void redo(SplittableRandom random) {
        for (int step = random.nextInt(5); step > 0 && !again.isEmpty(); step--) {
            long to = again.from() + 1 + random.nextInt(100);
            int before = mark().attempts();
            List<QueueChange.Delayed> some = new ArrayList<>();
            List<Long> expected = new ArrayList<>();
            records.forEach((offset, model) -> {
                if (offset >= again.from() && offset < to) {
                    some.add(new QueueChange.Delayed(offset, 0, model.facts));
                    if (model.state == State.ACKED && offset < again.to()) {
                        assertThat(model.attempt).isLessThanOrEqualTo(Math.max(1, before));
                        expected.add(offset);
                        model.state = State.READY;
                        model.attempt = Math.max(1, before);
                        model.failures = 0;
                        model.ended = Kind.ACK;
                        model.hasRow = true;
                        model.isPurged = false;
                        model.due = 0;
                        model.facts = model.facts.withoutExpiry();
                    }
                }
            });
            QueueChange.Redo redo = new QueueChange.Redo(again.from(), to, some);
            again = Range.of(to, again.to());
            QueueResult.Redone redone = (QueueResult.Redone) apply(redo);
            assertThat(redone.records()).extracting(QueueRecord::offset).containsExactlyElementsOf(expected);
            assertThat(redone.left()).isEqualTo(again);
            assertThat(((QueueResult.Redone) apply(redo)).records()).isEmpty();
        }
    }

    /** Of what was published for later and nobody has had: another time, or never. */
    private void postpone(SplittableRandom random) {
        for (long offset : some(random, 3)) {
            Model model = Objects.requireNonNull(records.get(offset));
            boolean isCancelled = random.nextBoolean();
            boolean isWaiting = model.hasRow && model.state == State.READY && model.attempt == 0;
            QueueChange.Delayed to = new QueueChange.Delayed(offset, time + 1 + random.nextInt(30), model.facts);
            assertThat(apply(new QueueChange.Postpone(to, 0, isCancelled)))
                    .isEqualTo(new QueueResult.Postponed(isWaiting ? null : model.state));
            if (isWaiting) {
                model.state = isCancelled ? State.ACKED : State.READY;
                model.failures = 0;
                model.due = to.dueMicros();
                model.ended = isCancelled ? model.ended : null;
            }
        }
    }

    private void giveUp(SplittableRandom random) {
        List<Long> some = some(random, 5);
        int forgotten = 0;
        for (long offset : some) {
            Model model = Objects.requireNonNull(records.get(offset));
            if (model.state == State.DEAD || model.state == State.EXPIRED) {
                model.state = State.ACKED;
                forgotten++;
            }
        }
        assertThat(apply(new QueueChange.Forget(some))).isEqualTo(new QueueResult.Forgotten(forgotten));
        if (random.nextInt(4) == 0) {
            purge(Math.min(logEnd, Math.max(0, horizon + 50 - random.nextInt(200))));
        }
    }

    private void purge(long to) {
        long purged = Math.max(0, to - horizon);
        boolean isFarther = to >= purgedTo;
        for (Map.Entry<Long, Model> one : records.entrySet()) {
            Model model = one.getValue();
            if (one.getKey() < to && model.state == State.READY) {
                model.state = State.ACKED;
                purged++;
            }
            model.isPurged |= isFarther && one.getKey() < to && model.state == State.LEASED;
        }
        for (; horizon < to; horizon++) {
            Model model = new Model(horizon);
            model.attempt = 0;
            model.hasRow = true;
            model.state = State.ACKED;
            records.put(horizon, model);
        }
        purgedTo = Math.max(purgedTo, to);
        again = again.from() < to ? Range.of(to, again.to()) : again;
        assertThat(apply(new QueueChange.Purge(to))).isEqualTo(new QueueResult.Purged(purged, false));
    }

    private static void retire(Model model, State next) {
        if (!model.hasRow) {
            model.attempt = 0;
            model.ended = null;
            model.facts = model.facts.withoutExpiry();
        }
        model.hasRow = true;
        model.isPurged = false;
        model.state = next;
    }

    private static boolean isExtension(Outcome outcome) {
        return outcome.record().state() == State.LEASED;
    }

    private Verdict expected(Settlement one, Model model) {
        if (model.state == State.ACKED) {
            return one.kind() == Kind.ACK ? Verdict.ALREADY : Verdict.LEASE_EXPIRED;
        }
        boolean isItsLease = model.attempt == one.attempt();
        if (model.state != State.LEASED) {
            return isItsLease && model.ended == one.kind() ? Verdict.ALREADY : Verdict.LEASE_EXPIRED;
        }
        if (!isItsLease) {
            return Verdict.LEASE_EXPIRED;
        }
        if (one.kind() == Kind.EXTEND) {
            return Verdict.DONE;
        }
        model.ended = one.kind();
        model.hasRow = true;
        if (one.kind() == Kind.ACK) {
            acked++;
            model.state = State.ACKED;
            return Verdict.DONE;
        }
        if (model.isPurged) {
            model.state = State.ACKED;
            return Verdict.DONE;
        }
        boolean isFault = one.kind() == Kind.RETRY || one.kind() == Kind.EXPIRE;
        model.failures += isFault ? 1 : 0;
        model.state =
                one.kind() == Kind.REJECT || (isFault && model.failures >= MAX_FAILURES) ? State.DEAD : State.READY;
        return Verdict.DONE;
    }

    private void redrive(SplittableRandom random) {
        List<Long> some = some(random, 5);
        boolean forget = random.nextBoolean();
        int redriven = 0;
        for (long offset : some) {
            Model model = Objects.requireNonNull(records.get(offset));
            if (model.state == State.DEAD || model.state == State.EXPIRED) {
                model.state = State.READY;
                model.due = 0;
                model.facts = model.facts.withoutExpiry();
                model.failures = forget ? 0 : model.failures;
                redriven++;
            }
        }
        assertThat(apply(new QueueChange.Redrive(some, forget))).isEqualTo(new QueueResult.Redriven(redriven));
    }

    private static void same(QueueRecord record, Model model) {
        assertThat(record.state()).isEqualTo(model.state);
        if (model.state != State.ACKED) {
            assertThat(record.attempt()).isEqualTo(model.attempt);
            assertThat(record.failures()).isEqualTo(model.failures);
        }
    }

    /** What another leader would read is what the map says. */
    private void check() {
        QueueMark mark = mark();
        Map<Long, QueueRecord> known = new HashMap<>();
        QueueRows.goingOn(rows, PARTITION, QUEUE, 0, one -> known.put(one.offset(), one) == null);
        assertThat(QueueRows.later(rows, PARTITION, QUEUE, Due.FIRST, Integer.MAX_VALUE))
                .containsExactlyElementsOf(known.values().stream()
                        .filter(QueueRecord::isLater)
                        .sorted(Comparator.comparing(QueueRecord::due))
                        .toList());
        QueueRows.dead(rows, PARTITION, QUEUE, 0, one -> known.put(one.offset(), one) == null);
        long low = horizon;
        long needed = horizon;
        for (Map.Entry<Long, Model> one : records.entrySet()) {
            long offset = one.getKey();
            Model model = one.getValue();
            QueueRecord row = known.remove(offset);
            boolean isFirst = model.state == State.LEASED && row == null;
            assertThat(offset < mark.low() || isSettled(offset))
                    .as("offset %s", offset)
                    .isEqualTo(!isFirst);
            if (row != null) {
                same(row, model);
                assertThat(row.facts()).isEqualTo(model.facts);
            } else {
                assertThat(model.state).isIn(State.ACKED, State.LEASED);
            }
            low = isFirst ? Math.min(low, offset) : low;
            needed = model.state == State.ACKED ? needed : Math.min(needed, offset);
        }
        assertThat(known).isEmpty();
        assertThat(mark.low()).isEqualTo(low);
        assertThat(mark.horizon()).isEqualTo(horizon);
        assertThat(mark.orders().again()).isEqualTo(again);
        assertThat(QueueRows.neededFrom(rows, PARTITION, QUEUE))
                .isEqualTo(again.isEmpty() ? needed : Math.min(needed, again.from()));
        assertThat(mark.counts().acked()).isEqualTo(acked);
        assertThat(mark.counts().expired()).isEqualTo(expired);
        assertThat(mark.counts().surplus()).isEqualTo(surplus);
        assertThat(mark.counts().dead()).isEqualTo(count(State.DEAD) + count(State.EXPIRED));
        assertThat(mark.counts().returned())
                .isEqualTo(records.values().stream()
                        .filter(one -> one.hasRow && (one.state == State.READY || one.state == State.LEASED))
                        .count());
        assertThat(QueueRows.countSettled(rows, PARTITION, QUEUE, mark.low(), logEnd))
                .isEqualTo(LongStream.range(mark.low(), logEnd)
                        .filter(this::isSettled)
                        .count());
    }

    private boolean isSettled(long offset) {
        return QueueRows.settled(rows, PARTITION, QUEUE, offset, offset + 1).contains(offset);
    }

    private long count(State state) {
        return records.values().stream().filter(one -> one.state == state).count();
    }
}
