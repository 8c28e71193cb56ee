/** Namespaces, and the rules for the names within them. Pure. */
@NullMarked
package io.millrace.broker.name;

import org.jspecify.annotations.NullMarked;
