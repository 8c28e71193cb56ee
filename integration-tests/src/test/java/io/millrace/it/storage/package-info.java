/** Tests of durability, and of damaged, full and slow disks. */
@NullMarked
package io.millrace.it.storage;

import org.jspecify.annotations.NullMarked;
