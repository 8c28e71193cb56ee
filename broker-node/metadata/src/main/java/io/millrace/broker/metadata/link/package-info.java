/** Links, and the modes of topics, in the cluster metadata. */
@NullMarked
package io.millrace.broker.metadata.link;

import org.jspecify.annotations.NullMarked;
