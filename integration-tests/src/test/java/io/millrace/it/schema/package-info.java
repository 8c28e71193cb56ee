/** Tests of records with schemas. */
@NullMarked
package io.millrace.it.schema;

import org.jspecify.annotations.NullMarked;
