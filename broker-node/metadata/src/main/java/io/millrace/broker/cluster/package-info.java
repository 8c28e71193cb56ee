/**
 * What a broker knows of the other brokers without the metadata: their addresses, how a cluster is formed, and the
 * leaders.
 */
@NullMarked
package io.millrace.broker.cluster;

import org.jspecify.annotations.NullMarked;
