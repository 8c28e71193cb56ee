/** The content of a namespace's registry, its records, and the rules for changing it. Pure. */
@NullMarked
package io.millrace.schemas.state;

import org.jspecify.annotations.NullMarked;
