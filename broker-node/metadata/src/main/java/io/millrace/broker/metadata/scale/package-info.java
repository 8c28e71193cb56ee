/** Pure changes of the metadata that add and remove shards, and move partitions between them. */
@NullMarked
package io.millrace.broker.metadata.scale;

import org.jspecify.annotations.NullMarked;
