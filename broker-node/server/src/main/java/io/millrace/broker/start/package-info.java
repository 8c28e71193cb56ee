/** The steps that start a broker. Each step takes the results of the steps before it. */
@NullMarked
package io.millrace.broker.start;

import org.jspecify.annotations.NullMarked;
