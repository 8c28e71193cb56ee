package io.millrace.bench.compare;

import java.util.Map;

/** A topic that a workload creates and uses. */
record Topic(String name, int partitions, int replicas, Map<String, String> settings) {}
