package io.millrace.kafka.api.message;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * Runs an admin request for many topics: checks each item, passes all valid ones to the core in one call, and returns
 * one response for each item.
 *
 * @param <I> an item of the request
 * @param <C> what the core is asked to do for it
 * @param <R> an item of the response
 */
public interface TopicBatch<I, C, R> {
    /** Checks an item, and translates it. May also throw a {@link FaultException}. */
    C check(I item) throws RefusalException;

    /** Returns one result for each command, in their order. Blocks. */
    List<ItemResult<Topic>> execute(List<C> commands);

    /** Translates a fault of the core. */
    RefusalException refusal(I item, Fault fault);

    R succeeded(I item, Topic topic);

    R failed(I item, RefusalException refusal);

    /** Returns the responses in the order of the items. An item that the request repeats is refused, as in Kafka. */
    default List<R> run(Distinct<I> distinct) {
        List<I> items = distinct.items();
        List<C> commands = new ArrayList<>();
        List<Optional<RefusalException>> refusals = new ArrayList<>();
        for (I item : items) {
            refusals.add(distinct.isRepeated(item) ? Optional.of(RefusalException.repeated()) : add(item, commands));
        }
        Iterator<ItemResult<Topic>> results = execute(commands).iterator();
        List<R> responses = new ArrayList<>(items.size());
        for (int i = 0; i < items.size(); i++) {
            I item = items.get(i);
            Optional<RefusalException> refusal = refusals.get(i);
            responses.add(refusal.isPresent() ? failed(item, refusal.get()) : response(item, results.next()));
        }
        return responses;
    }

    private Optional<RefusalException> add(I item, List<C> commands) {
        try {
            commands.add(check(item));
            return Optional.empty();
        } catch (RefusalException e) {
            return Optional.of(e);
        } catch (FaultException e) {
            return Optional.of(refusal(item, e.fault()));
        }
    }

    private R response(I item, ItemResult<Topic> result) {
        Fault fault = result.fault();
        return fault == null ? succeeded(item, result.get()) : failed(item, refusal(item, fault));
    }
}
