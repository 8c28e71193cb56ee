/**
 * Parses and formats times, durations and sizes as people and programs write them. Pure functions: callers pass the
 * current time and the time zone.
 */
@NullMarked
package io.millrace.text;

import org.jspecify.annotations.NullMarked;
