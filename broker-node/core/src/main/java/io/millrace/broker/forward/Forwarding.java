package io.millrace.broker.forward;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.name.Namespace;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.ProducePart;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Forwards requests of clients that can reach only this broker. This is the entry point of the package. Thread safe.
 */
public final class Forwarding implements AutoCloseable {
    private final int self;
    private final Leaders leaders;
    private final Outcomes outcomes;
    private final Traffic traffic = new Traffic();
    private final LongSupplier nanos;

    public Forwarding(int self, Leaders leaders, LongSupplier nanos) {
        this.self = self;
        this.leaders = leaders;
        this.outcomes = new Outcomes(self);
        this.nanos = nanos;
    }

    /**
     * Returns a relay for the appends of one stream. {@code onReady} runs when the relay accepts more: on any thread,
     * must not block.
     */
    public AppendRelay appends(Runnable onReady) {
        return new AppendRelay(leaders, outcomes, traffic, onReady, nanos);
    }

    /**
     * Creates a fetch of partitions at any leader.
     *
     * @param maxBytes the maximum size of the whole answer
     * @param here reads the partitions that this broker leads
     */
    public Reading reading(FetchRequest request, int maxBytes, Function<FetchRequest, Reading> here) {
        Map<Integer, List<Integer>> byLeader = byLeader(
                request.getPartsList(),
                part -> leaders.of(
                        id(part.getTopicId()),
                        Origin.currentNamespace().qualify(part.getTopic()),
                        part.getPartition()));
        if (byLeader.size() > 1) {
            List<SplitReading.Share> shares = new ArrayList<>();
            Context call = Context.current(); // the shares are read on other threads, too
            byLeader.forEach((broker, parts) -> shares.add(new SplitReading.Share(
                    parts, share -> Origin.within(call, () -> at(broker, share, share.getMaxBytes(), here)))));
            return new SplitReading(request, maxBytes, shares);
        }
        int only =
                byLeader.isEmpty() ? Leaders.HERE : byLeader.keySet().iterator().next();
        return at(only, request, maxBytes, here);
    }

    private Reading at(int broker, FetchRequest request, int maxBytes, Function<FetchRequest, Reading> here) {
        return broker == Leaders.HERE
                ? here.apply(request)
                : new RemoteReading(broker, request, maxBytes, leaders, outcomes, traffic);
    }

    /** Executes a unary call, with each part at its leader. Blocks for up to the deadline. */
    public <Q, A, I, R> A call(SplitCall<Q, A, I, R> split, Q request, long deadlineNanos, Function<Q, A> here) {
        return new Scatter<>(split, leaders, outcomes, traffic, nanos).call(request, deadlineNanos, here);
    }

    static <I> Map<Integer, List<Integer>> byLeader(List<I> items, ToIntFunction<I> leader) {
        Map<Integer, List<Integer>> byLeader = new TreeMap<>();
        for (int i = 0; i < items.size(); i++) {
            byLeader.computeIfAbsent(leader.applyAsInt(items.get(i)), broker -> new ArrayList<>())
                    .add(i);
        }
        return byLeader;
    }

    /** Returns the indexes of an append's parts that other brokers lead, by leader. */
    public Map<Integer, List<Integer>> byLeader(Namespace namespace, List<ProducePart> parts) {
        Map<Integer, List<Integer>> byLeader = byLeader(
                parts,
                part -> leaders.of(id(part.getTopicId()), namespace.qualify(part.getTopic()), part.getPartition()));
        byLeader.remove(Leaders.HERE);
        return byLeader;
    }

    /** Returns the calls that one broker answers as a whole. */
    public HomeCalls home() {
        return new HomeCalls(leaders, outcomes, traffic, nanos);
    }

    /** Whether an id is that of this broker. */
    public boolean isSelf(int broker) {
        return broker == self;
    }

    public Traffic traffic() {
        return traffic;
    }

    /** Closes the connections to the other brokers. */
    @Override
    public void close() {
        leaders.close();
    }

    /** Returns an id; null: it is missing or malformed. This broker then answers with the fault. */
    private static @Nullable UUID id(ByteString bytes) {
        return bytes.size() == IdBytes.LENGTH ? IdBytes.id(bytes) : null;
    }
}
