/** Checks of what clients and load balancers see while a fault lasts. */
@NullMarked
package io.millrace.it.faults.probe;

import org.jspecify.annotations.NullMarked;
