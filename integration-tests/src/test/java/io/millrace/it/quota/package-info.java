/** Quotas on three secured brokers, with the clients of all protocols. */
@NullMarked
package io.millrace.it.quota;

import org.jspecify.annotations.NullMarked;
