@NullMarked
package io.millrace.broker.tls;

import org.jspecify.annotations.NullMarked;
