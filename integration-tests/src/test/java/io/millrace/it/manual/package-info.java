/** Tests that check the manual, and run its examples. */
@NullMarked
package io.millrace.it.manual;

import org.jspecify.annotations.NullMarked;
