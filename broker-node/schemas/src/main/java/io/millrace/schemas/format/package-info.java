/** The types that the schema formats have in common. */
@NullMarked
package io.millrace.schemas.format;

import org.jspecify.annotations.NullMarked;
