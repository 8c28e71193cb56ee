/**
 * The decisions of a group's coordinator: who is a member, and who owns which partition. Pure: no clock, thread or I/O.
 */
@NullMarked
package io.millrace.broker.group.state;

import org.jspecify.annotations.NullMarked;
