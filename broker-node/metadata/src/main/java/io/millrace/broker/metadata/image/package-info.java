/** The immutable image of the cluster's metadata. */
@NullMarked
package io.millrace.broker.metadata.image;

import org.jspecify.annotations.NullMarked;
