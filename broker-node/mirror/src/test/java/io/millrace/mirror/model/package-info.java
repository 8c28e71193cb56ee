/** Runs the real control of a link between a simulated source and real shards. */
@NullMarked
package io.millrace.mirror.model;

import org.jspecify.annotations.NullMarked;
