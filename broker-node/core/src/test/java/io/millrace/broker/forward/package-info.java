@NullMarked
package io.millrace.broker.forward;

import org.jspecify.annotations.NullMarked;
