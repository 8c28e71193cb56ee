/** Clients of all protocols while their partitions and slots move between shards. */
@NullMarked
package io.millrace.it.reassign;

import org.jspecify.annotations.NullMarked;
