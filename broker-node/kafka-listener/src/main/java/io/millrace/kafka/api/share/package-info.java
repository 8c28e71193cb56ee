/** The APIs with which share consumers fetch and acknowledge records at the partitions' leaders. */
@NullMarked
package io.millrace.kafka.api.share;

import org.jspecify.annotations.NullMarked;
