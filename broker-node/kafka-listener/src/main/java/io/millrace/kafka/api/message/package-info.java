/** Parts of requests and responses that several APIs share. */
@NullMarked
package io.millrace.kafka.api.message;

import org.jspecify.annotations.NullMarked;
