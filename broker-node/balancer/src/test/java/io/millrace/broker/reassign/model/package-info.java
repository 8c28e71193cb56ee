/** A deterministic simulation of reassignments, with the real shards and metadata. */
@NullMarked
package io.millrace.broker.reassign.model;

import org.jspecify.annotations.NullMarked;
