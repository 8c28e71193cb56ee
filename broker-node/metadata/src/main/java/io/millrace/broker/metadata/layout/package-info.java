/** The values in the metadata that say which partitions may move between shards, and which are moving. */
@NullMarked
package io.millrace.broker.metadata.layout;

import org.jspecify.annotations.NullMarked;
