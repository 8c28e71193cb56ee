/** Logins of Kafka's clients. */
@NullMarked
package io.millrace.kafka.security;

import org.jspecify.annotations.NullMarked;
