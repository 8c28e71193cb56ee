/** Links, which copy topics and group offsets from Kafka or from another Millrace cluster. */
@NullMarked
package io.millrace.mirror;

import org.jspecify.annotations.NullMarked;
