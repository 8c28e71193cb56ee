/** Tests of how brokers start, form a cluster and find each other. */
@NullMarked
package io.millrace.it.membership;

import org.jspecify.annotations.NullMarked;
