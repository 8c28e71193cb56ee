/** Tests of metrics, alerts, health checks and flight recordings. */
@NullMarked
package io.millrace.it.monitoring;

import org.jspecify.annotations.NullMarked;
