/** Links between two Millrace clusters: failover, failback, queues and active-active. */
@NullMarked
package io.millrace.it.site;

import org.jspecify.annotations.NullMarked;
