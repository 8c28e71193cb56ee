/** Tests of clusters that gain and lose brokers and replicas. */
@NullMarked
package io.millrace.it.grow;

import org.jspecify.annotations.NullMarked;
