@NullMarked
package io.millrace.broker.group.state;

import org.jspecify.annotations.NullMarked;
