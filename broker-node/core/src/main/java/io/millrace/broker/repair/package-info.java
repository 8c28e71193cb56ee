/** Detects damage in the stored files, and repairs it from other replicas. */
@NullMarked
package io.millrace.broker.repair;

import org.jspecify.annotations.NullMarked;
