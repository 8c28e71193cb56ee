/** The cluster that a link copies from, without the types of its protocol. */
@NullMarked
package io.millrace.mirror.source;

import org.jspecify.annotations.NullMarked;
