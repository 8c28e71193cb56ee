/** A member's side of the group protocol. The Java client uses it, and so does a broker that joins for a stream. */
@NullMarked
package io.millrace.member;

import org.jspecify.annotations.NullMarked;
