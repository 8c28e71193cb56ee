/** Tests that create topics, write to them and read them. */
@NullMarked
package io.millrace.it.topic;

import org.jspecify.annotations.NullMarked;
