/** The stored policies of queues and exchanges. */
@NullMarked
package io.millrace.broker.metadata.policy;

import org.jspecify.annotations.NullMarked;
