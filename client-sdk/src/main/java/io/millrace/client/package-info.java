/**
 * The client API for applications: producers, consumers, workers, and the topics, groups, queues and schemas that they use.
 * It exposes no gRPC or protobuf types. The API for operators is in {@link io.millrace.client.admin}.
 */
@NullMarked
package io.millrace.client;

import org.jspecify.annotations.NullMarked;
