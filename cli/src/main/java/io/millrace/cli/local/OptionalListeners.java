package io.millrace.cli.local;

/** The listeners that the brokers of a local cluster open only on request. */
public record OptionalListeners(boolean kafka, boolean schemaRegistry) {}
