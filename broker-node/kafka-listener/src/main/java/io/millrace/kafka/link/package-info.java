/** What the listener does for the links of other clusters, which use this one as their source. */
@NullMarked
package io.millrace.kafka.link;

import org.jspecify.annotations.NullMarked;
