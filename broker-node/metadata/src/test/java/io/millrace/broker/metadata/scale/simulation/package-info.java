/** A deterministic simulation of reassignments, with the real shards and metadata. */
@NullMarked
package io.millrace.broker.metadata.scale.simulation;

import org.jspecify.annotations.NullMarked;
