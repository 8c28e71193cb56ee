/** The REST API that Confluent's serializers and tools use. */
@NullMarked
package io.millrace.schemas.rest;

import org.jspecify.annotations.NullMarked;
