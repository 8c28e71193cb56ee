/** The metadata commands that change links and the modes of topics. */
@NullMarked
package io.millrace.broker.metadata.mirror;

import org.jspecify.annotations.NullMarked;
