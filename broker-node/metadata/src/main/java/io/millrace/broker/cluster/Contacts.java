package io.millrace.broker.cluster;

import io.millrace.broker.cluster.Forming.Answer;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides what one round of answers from {@code cluster.contacts} means for a broker that is in no cluster. Unlike
 * {@link Rejoining}, it does not depend on the members finding this broker in time. Pure.
 */
public record Contacts(Map<Address, Answer> answers) {
    public Contacts {
        answers = Map.copyOf(answers);
    }

    /** Returns the {@link Member#objection} of this broker, or null if all contacts are known to be in no cluster. */
    public @Nullable String objection() {
        String doubtful = answers.entrySet().stream()
                .filter(one -> !isNew(one.getValue()))
                .map(one -> one.getKey().toString())
                .sorted()
                .collect(Collectors.joining(", "));
        return doubtful.isEmpty()
                ? null
                : "is waiting for " + doubtful
                        + ", which may have the data of an existing cluster. Start them, or remove them from cluster.contacts";
    }

    /** Returns the answers of the seeds, together with those of the contacts that belong to a cluster or refuse this broker. */
    public Map<Address, Answer> addMembersTo(Map<Address, Answer> seeds) {
        Map<Address, Answer> all = new HashMap<>(seeds);
        answers.forEach((address, answer) -> {
            if (!isNew(answer) && !(answer instanceof Answer.Silent)) {
                all.put(address, answer);
            }
        });
        return all;
    }

    private static boolean isNew(Answer answer) {
        return answer instanceof Answer.Told told && told.member().formed() == null;
    }
}
