/** What a broker needs from its process: clocks and randomness, exit codes, and halting on fatal errors. */
@NullMarked
package io.millrace.broker.process;

import org.jspecify.annotations.NullMarked;
