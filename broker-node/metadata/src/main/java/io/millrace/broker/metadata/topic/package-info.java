/** Topics: creation, deletion, settings. */
@NullMarked
package io.millrace.broker.metadata.topic;

import org.jspecify.annotations.NullMarked;
