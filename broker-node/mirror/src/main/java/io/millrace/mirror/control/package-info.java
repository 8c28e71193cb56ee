/** Creates mirrors, copies group offsets and promotes topics, on the leader of the metadata. */
@NullMarked
package io.millrace.mirror.control;

import org.jspecify.annotations.NullMarked;
