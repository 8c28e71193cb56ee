/** The quotas in the cluster metadata. */
@NullMarked
package io.millrace.broker.metadata.quota;

import org.jspecify.annotations.NullMarked;
