/** Spring Boot integration: a client, handlers for topics and queues, a health indicator and metrics. */
@NullMarked
package io.millrace.spring;

import org.jspecify.annotations.NullMarked;
