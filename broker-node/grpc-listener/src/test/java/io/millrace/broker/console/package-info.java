@NullMarked
package io.millrace.broker.console;

import org.jspecify.annotations.NullMarked;
