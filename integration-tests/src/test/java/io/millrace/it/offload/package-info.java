/** Records that have left the disks of the brokers, and are read from the object store. */
@NullMarked
package io.millrace.it.offload;

import org.jspecify.annotations.NullMarked;
