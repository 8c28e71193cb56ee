/** Links from Apache Kafka, as a user meets them. */
@NullMarked
package io.millrace.it.mirror;

import org.jspecify.annotations.NullMarked;
