package io.millrace.amqp.model;

/** What the model checks. The message of a failure begins with one of these names. */
enum Invariant {
    /** A lease is committed before its delivery. */
    LEASE_FIRST,
    /** A consumer never has more than its prefetch. A message counts until its settlement is committed. */
    CREDIT,
    /** An attempt number names at most one delivery. */
    UNIQUE_ATTEMPT,
    /** No message and no key is with two consumers, and no lease ends early. */
    ONE_HOLDER,
    /** A message that was acked, purged or dropped is not delivered. */
    FINAL,
    /** A delivery is for the head of the queue. */
    ORDER,
    /** A delivery goes to the consumer with the highest priority, or to the single active one. */
    RECEIVER,
    /** The redelivered flag is exact. After a crash, a leader change or a broken stream it errs towards true. */
    REDELIVERED,
    /** Counts, length limits and expiries equal those of the reference. */
    COUNT,
    /** Each message is acked, waiting, dead-lettered, or removed by a rule or an order of a user. */
    NO_LOSS,
    /** At rest, every request is answered, and no message is ready while a consumer has room. */
    PROGRESS,
    /** Reads and large deliveries have a grant, and all grants are released in the end. */
    MEMORY,
    /** The broker logs no unexpected exception. */
    NO_ERROR
}
