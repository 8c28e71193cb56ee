/** The part of a backup that runs on the leaders of the data shards. */
@NullMarked
package io.millrace.tiered.upload;

import org.jspecify.annotations.NullMarked;
