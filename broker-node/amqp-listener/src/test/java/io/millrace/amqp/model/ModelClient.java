package io.millrace.amqp.model;

/** A simulated client. Its choices are random. */
interface ModelClient {
    SimulatedBroker broker();

    /** Acks or returns some of its messages. */
    void settleSome();

    /** Acks all its messages, and from now on each one that arrives. */
    void ackAlways();

    /** Returns its messages, and leaves. */
    void close();

    /** Forgets its messages, since its broker has crashed. */
    void disconnected();
}
