/** The load generator of {@code compare.py}: the same workloads for Kafka's Java client and for Millrace's. */
@NullMarked
package io.millrace.bench.compare;

import org.jspecify.annotations.NullMarked;
