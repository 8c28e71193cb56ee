/** Small additions to the JDK that brokers and clients share. Not part of the public API. */
@NullMarked
package io.millrace.common;

import org.jspecify.annotations.NullMarked;
