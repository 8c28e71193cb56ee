/**
 * The fields, tables and message properties of AMQP 0-9-1. Records and exchanges store them in this encoding, so the
 * broker and its tools share the codec. Pure functions.
 */
@NullMarked
package io.millrace.fields;

import org.jspecify.annotations.NullMarked;
