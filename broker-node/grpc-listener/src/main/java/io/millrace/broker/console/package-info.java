/** The console: pages for a browser, and the public API in JSON, on the broker's HTTP port. */
@NullMarked
package io.millrace.broker.console;

import org.jspecify.annotations.NullMarked;
