@NullMarked
package io.millrace.broker.peer;

import org.jspecify.annotations.NullMarked;
