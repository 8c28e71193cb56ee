/** A deterministic simulation of queue delivery, and the reference that it is compared with. */
@NullMarked
package io.millrace.amqp.model;

import org.jspecify.annotations.NullMarked;
