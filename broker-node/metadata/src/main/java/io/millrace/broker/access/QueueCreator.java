package io.millrace.broker.access;

/** What the creator of a work queue was allowed to do with its topic. The queue opens no more of it to others. */
public enum QueueCreator {
    /** The queue was created before formats 5, or by the broker for a share group. */
    UNKNOWN,
    /** The queue is the target of no route, and only writers of its topic may publish to it. */
    READER,
    WRITER
}
