/** Works on the data directory of a stopped broker: recovers shards that have lost their majority, and exports records. */
@NullMarked
package io.millrace.broker.recovery;

import org.jspecify.annotations.NullMarked;
