package io.millrace.client.lanes;

/** What a worker gets from {@link Lanes}: one record, or a run of them. */
public sealed interface Task<R> permits Item, Run {}
