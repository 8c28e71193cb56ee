/**
 * Test support for applications. {@link io.millrace.testkit.MillraceExtension} provides a broker, unique names, and a
 * clock that tests can advance.
 */
@NullMarked
package io.millrace.testkit;

import org.jspecify.annotations.NullMarked;
