/** Tests of leadership, forwarding and catching up, while brokers or the network fail. */
@NullMarked
package io.millrace.it.failover;

import org.jspecify.annotations.NullMarked;
