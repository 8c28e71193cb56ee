/** Tests of consumer groups. */
@NullMarked
package io.millrace.it.group;

import org.jspecify.annotations.NullMarked;
