/** Exchanges and bindings, as the cluster's metadata stores them. */
@NullMarked
package io.millrace.broker.metadata.exchange;

import org.jspecify.annotations.NullMarked;
