/** Registers and samples the metrics of the parts of a broker. */
@NullMarked
package io.millrace.broker.metrics;

import org.jspecify.annotations.NullMarked;
