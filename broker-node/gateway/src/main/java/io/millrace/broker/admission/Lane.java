package io.millrace.broker.admission;

/**
 * A purpose of memory. Each lane has its own limit, so that consumers that do not read cannot block producers, and vice
 * versa.
 */
public enum Lane {
    /** Requests that have not arrived completely. They are in the network's buffers, outside the heap. */
    RECEIVE,

    /** Complete requests, until they are answered. */
    APPEND,

    /**
     * As {@link #APPEND}, for requests that this broker may forward. They wait for the APPEND lane of another broker, so in
     * one lane two brokers could wait for each other forever.
     */
    FORWARD,

    /** As {@link #RECEIVE}, for those requests. A complete one keeps this memory while it waits for {@link #FORWARD}. */
    FORWARD_RECEIVE,

    /** The parsed forms of requests with many elements. A request may wait for this while it holds {@link #APPEND}. */
    PARSED,

    /**
     * As {@link #READ}, for responses with records of other brokers. They wait for the READ lane there, so in one lane two
     * brokers could wait for each other forever, and a slow leader would delay local reads.
     */
    FORWARD_READ,

    /** Responses, from the read until the socket has taken them. */
    READ,

    /** Records that queues have loaded. This memory never waits for a client. */
    QUEUE_READ,

    /** Deliveries of queues, until the socket has taken them. */
    SOCKET,
    /** The partitions of fetch sessions. Nothing waits for this memory: a client without it sends full fetches. */
    SESSION,
    /** The requests and partitions of open Subscribe, Read and Search calls. A stream without this memory is refused. */
    STREAM
}
