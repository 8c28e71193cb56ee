package io.millrace.amqp.consume;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Decides how many messages the queues may deliver to the consumers of one channel. A consumer never has more credit
 * than its client has room for, so the listener can pass on every delivery at once.
 *
 * <p>Normally a consumer's credit stays at its queue until it is used. Consumers that share a channel-wide prefetch
 * pull in turns instead, because credit at an empty queue would starve the other queues.
 *
 * <p>A state machine without clock or I/O, used by one thread.
 */
final class ChannelCredit {
    /** Limits the size of the messages between a queue and the socket, for each consumer. */
    static final int MAX_IN_FLIGHT_BYTES = 256 << 10;

    private final BooleanSupplier isPaused;
    private final Set<Account> consumers = new LinkedHashSet<>();

    /** The consumers that wait for their turn to pull, the longest wait first. */
    private final Set<Account> turns = new LinkedHashSet<>();

    /** The same for consumers without acks. They wait while the channel's prefetch is full, but do not fill it. */
    private final Set<Account> noAckTurns = new LinkedHashSet<>();

    private int channelPrefetch;
    private int channelUnacked;

    /** The credit, the unacked messages and the unstored settlements of all consumers that ack. */
    private int occupied;

    /** The queue of a consumer. Its methods must not call back. */
    interface Source {
        void credit(Credit more);

        /** Answered by {@link Account#voided}. */
        void pull(Credit most);

        /** Takes back all credit. Answered by {@link Account#voided}. */
        void drain();
    }

    private enum State {
        DISCONNECTED,
        WITHOUT_CREDIT,
        STANDING_CREDIT,
        PULLING,
        DRAINING
    }

    /** @param isPaused whether to withhold all credit; {@link #resume} is to be called afterwards */
    ChannelCredit(BooleanSupplier isPaused) {
        this.isPaused = isPaused;
    }

    /**
     * Adds a consumer, which gets credit once it is {@linkplain Account#connected connected}.
     *
     * @param prefetch 0: unlimited
     * @param maxInFlight limits the number of messages between the queue and the socket
     */
    Account open(Source source, boolean isAcked, int prefetch, int maxInFlight) {
        boolean wasShared = isShared();
        Account account = new Account(source, isAcked, prefetch, maxInFlight);
        consumers.add(account);
        if (isShared() && !wasShared) {
            consumers.forEach(Account::drainExcess);
            resume();
        }
        return account;
    }

    int channelPrefetch() {
        return channelPrefetch;
    }

    /** Sets the limit for all consumers together; 0: none. It holds once the drains that this starts are answered. */
    void channelPrefetch(int count) {
        channelPrefetch = count;
        consumers.forEach(Account::drainExcess);
        resume();
    }

    /** Grants all credit for which there is room. */
    void resume() {
        consumers.forEach(Account::refill);
    }

    private boolean isShared() {
        return channelPrefetch > 0 && consumers.size() > 1;
    }

    private boolean isFull() {
        return channelPrefetch > 0 && channelUnacked >= channelPrefetch;
    }

    private void pullInTurns() {
        while (!noAckTurns.isEmpty() && !isFull()) {
            removeFirst(noAckTurns).pull(Integer.MAX_VALUE);
        }
        while (!turns.isEmpty() && occupied < channelPrefetch) {
            int share = (channelPrefetch - occupied + turns.size() - 1) / turns.size();
            removeFirst(turns).pull(share);
        }
    }

    private static Account removeFirst(Set<Account> line) {
        Account first = line.iterator().next();
        line.remove(first);
        return first;
    }

    /** The credit and the messages of one consumer. */
    final class Account {
        private final Source source;
        private final boolean isAcked;
        private final int prefetch;
        private final int maxInFlight;
        private State state = State.DISCONNECTED;
        private boolean isClosed;

        /** False from a pull until the queue reports another message. */
        private boolean isAvailable;

        private int granted;
        private long grantedBytes;
        private int unwritten;
        private long unwrittenBytes;
        private int unacked;
        private int unstoredAcks;
        private int unstoredReturns;

        private Account(Source source, boolean isAcked, int prefetch, int maxInFlight) {
            this.source = source;
            this.isAcked = isAcked;
            this.maxInFlight = maxInFlight;
            this.prefetch = isAcked && prefetch > 0 ? prefetch : Integer.MAX_VALUE;
        }

        // ---- events of the queue

        /** The consumer has a new stream, on which its unstored settlements were repeated. */
        void connected() {
            isAvailable = true;
            reset(State.WITHOUT_CREDIT);
        }

        /** The stream has ended, and its credit with it. */
        void disconnected() {
            reset(State.DISCONNECTED);
        }

        /** A pull or a drain has ended: the rest of the credit is void. */
        void voided() {
            reset(State.WITHOUT_CREDIT);
        }

        /** The queue has a message for the next pull. */
        void available() {
            isAvailable = true;
            refill();
        }

        /** A message has arrived, and is passed to the socket. */
        void delivered(int bytes) {
            granted--;
            grantedBytes -= bytes;
            unwritten++;
            unwrittenBytes += bytes;
            changeUnacked(isAcked ? 1 : 0);
        }

        void acksStored(int count) {
            unstoredAcks -= count;
            occupied -= count;
            refill();
        }

        void returnsStored(int count) {
            unstoredReturns -= count;
            occupied -= count;
            refill();
        }

        // ---- events of the client

        /** The socket has taken a message. */
        void written(int bytes) {
            unwritten--;
            unwrittenBytes -= bytes;
            refill();
        }

        /**
         * Returns the credit to send with acks or rejects. The queue stores them before it uses that credit. Other
         * consumers get the room only after {@link #acksStored}, so a crash never repeats more than the prefetch.
         */
        Credit acked(int count) {
            changeUnacked(-count);
            unstoredAcks += count;
            return mayHaveStandingCredit() ? grant(State.STANDING_CREDIT, standingRoom()) : Credit.NONE;
        }

        /** Requeued messages keep their room until {@link #returnsStored}, so that they are the next to fill it. */
        void returned(int count) {
            changeUnacked(-count);
            unstoredReturns += count;
        }

        /** Grants no more credit. The consumer's unacked messages still count towards the channel's prefetch. */
        void close() {
            isClosed = true;
            consumers.remove(this);
            line().remove(this);
            refill();
        }

        // ---- decisions

        private void changeUnacked(int more) {
            unacked += more;
            channelUnacked += more;
        }

        private void reset(State next) {
            state = next;
            occupied -= isAcked ? granted : 0;
            granted = 0;
            grantedBytes = 0;
            refill();
        }

        private void refill() {
            if (isShared()) {
                if (mayPull()) {
                    line().add(this);
                }
                pullInTurns();
            } else if (channelPrefetch > 0) {
                consumers.forEach(Account::topUp); // at most one, which may get the room of a closed one
            } else {
                topUp();
            }
        }

        private Set<Account> line() {
            return isAcked ? turns : noAckTurns;
        }

        private boolean isActive() {
            return !isClosed && !isPaused.getAsBoolean();
        }

        private boolean mayHaveStandingCredit() {
            return isActive() && !isShared() && (state == State.WITHOUT_CREDIT || state == State.STANDING_CREDIT);
        }

        private boolean mayPull() {
            return isActive() && state == State.WITHOUT_CREDIT && isAvailable && ownRoom() > 0 && byteRoom() > 0;
        }

        /** Room in the socket is granted in quarters, since each grant is a call to the queue. */
        private void topUp() {
            if (!mayHaveStandingCredit()) {
                return;
            }
            int room = standingRoom();
            int worthACall = room < inFlightRoom() ? 1 : maxInFlight / 4;
            if (room >= worthACall || (granted + room > 0 && byteRoom() >= MAX_IN_FLIGHT_BYTES / 4)) {
                source.credit(grant(State.STANDING_CREDIT, room));
            }
        }

        private void pull(int share) {
            if (mayPull()) {
                isAvailable = false;
                source.pull(grant(State.PULLING, Math.min(share, ownRoom())));
            }
        }

        private Credit grant(State next, int messages) {
            Credit more = new Credit(messages, byteRoom());
            state = next;
            granted += messages;
            grantedBytes += more.bytes();
            occupied += isAcked ? messages : 0;
            return more;
        }

        private void drainExcess() {
            boolean exceedsPrefetch = granted > 0 && (isAcked ? channelRoom() < 0 : isFull());
            boolean isStanding = state == State.STANDING_CREDIT;
            if ((isStanding && isShared()) || (exceedsPrefetch && state != State.DRAINING)) {
                state = State.DRAINING;
                isAvailable = true;
                source.drain();
            }
        }

        private int standingRoom() {
            return Math.max(0, Math.min(ownRoom(), channelRoom()));
        }

        private int ownRoom() {
            return Math.min(prefetch - unacked - unstoredReturns - granted, inFlightRoom());
        }

        private int channelRoom() {
            if (isAcked && channelPrefetch > 0) {
                return channelPrefetch - occupied + unstoredAcks;
            }
            return isFull() ? 0 : Integer.MAX_VALUE;
        }

        private int inFlightRoom() {
            return maxInFlight - unwritten - granted;
        }

        private long byteRoom() {
            return Math.max(0, MAX_IN_FLIGHT_BYTES - unwrittenBytes - grantedBytes);
        }
    }
}
