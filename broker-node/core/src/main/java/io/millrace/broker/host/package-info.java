/** What this process stores on disk: the data directory, and the shards that are open in it. */
@NullMarked
package io.millrace.broker.host;

import org.jspecify.annotations.NullMarked;
