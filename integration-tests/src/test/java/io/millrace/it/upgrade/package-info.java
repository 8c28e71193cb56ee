/** Rolling restarts, and upgrades of running clusters from earlier releases. */
@NullMarked
package io.millrace.it.upgrade;

import org.jspecify.annotations.NullMarked;
