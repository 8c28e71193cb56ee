/** JMH benchmarks of the hot paths, each by itself. {@code benchmarks/jmh.py} runs them and says what moved. */
@NullMarked
package io.millrace.bench;

import org.jspecify.annotations.NullMarked;
