package io.millrace.kafka.group.state;

/**
 * A request to join a group.
 *
 * @param request identifies the request in {@link Action.Joined}
 * @param member the member as the request describes it; its id is empty if the client has none yet
 * @param newId the id of the member if it has none yet
 * @param mustKnowId a new dynamic member first receives its id, and joins with it
 * @param maySkipAssignment the client understands a leader that does not assign
 */
public record Join(
        long request,
        String protocolType,
        Snapshot.Member member,
        String newId,
        boolean mustKnowId,
        boolean maySkipAssignment) {}
