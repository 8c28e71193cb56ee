/** Tests of the Java client's transactions. */
@NullMarked
package io.millrace.it.transaction;

import org.jspecify.annotations.NullMarked;
