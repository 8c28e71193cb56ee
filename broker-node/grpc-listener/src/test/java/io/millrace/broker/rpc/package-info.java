@NullMarked
package io.millrace.broker.rpc;

import org.jspecify.annotations.NullMarked;
