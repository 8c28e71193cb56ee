/**
 * The values of management operations, shared by brokers and the Java client. Arguments and message properties are
 * maps of strings, longs, doubles, booleans, instants, byte arrays, nulls, lists and further maps.
 */
@NullMarked
package io.millrace.management;

import org.jspecify.annotations.NullMarked;
