/** The APIs for logins, users and rules. */
@NullMarked
package io.millrace.kafka.api.security;

import org.jspecify.annotations.NullMarked;
