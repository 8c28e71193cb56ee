package io.millrace.broker.group;

import io.millrace.broker.group.state.GroupAction;

/** Sends messages to a member; implemented by a front-end. Called on the coordinator's thread: must not block. */
public interface MemberListener {
    void deliver(GroupAction.Message message);

    /** Whether the member's user may still read in the group. Asked once a second, and when the stream has broken. */
    default boolean isAllowed() {
        return true;
    }

    /** The member's last message is processed: the front-end may pass the next one. */
    void next();

    /** Ends the stream: no further message is sent. */
    void end();

    /** This broker does not coordinate the group any more; no further message is sent. */
    void moved();
}
