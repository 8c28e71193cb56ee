package io.millrace.broker.manage;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/** The parts of sentences about a planned change. They name only what the caller may describe. Pure. */
record Phrases(Caller caller) {
    /** A sentence or a list names this many objects, and counts the others. */
    static final int MAX_NAMED = 10;

    static String count(long number, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", number, noun, number == 1 ? "" : "s");
    }

    /** Returns a phrase such as "queues a, b and 3 more". */
    static String some(String noun, List<String> visible, int total) {
        List<String> named = visible.stream().sorted().limit(MAX_NAMED).toList();
        if (named.isEmpty()) {
            return count(total, noun);
        }
        return noun
                + (total == 1 ? " " : "s ")
                + String.join(", ", named)
                + (total > named.size() ? " and " + (total - named.size()) + " more" : "");
    }

    boolean showsQueue(String name) {
        return caller.may(Operation.DESCRIBE, Resource.queue(name));
    }

    /** Exchanges have the permissions of topics. */
    boolean showsExchange(String name) {
        return name.isEmpty() || caller.may(Operation.DESCRIBE, Resource.topic(name));
    }

    String queues(Collection<String> names) {
        return some("queue", names.stream().filter(this::showsQueue).toList(), names.size());
    }

    String exchange(String name) {
        if (name.isEmpty()) {
            return "the default exchange";
        }
        return showsExchange(name) ? "exchange " + name : "another exchange";
    }
}
