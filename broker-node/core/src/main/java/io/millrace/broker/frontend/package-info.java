/** Finds and starts further front-ends, each of which is a module of its own. */
@NullMarked
package io.millrace.broker.frontend;

import org.jspecify.annotations.NullMarked;
