/**
 * The client API for operators: brokers, access control, backups, mirroring, quotas and AMQP objects. Begin at {@link
 * io.millrace.client.MillraceClient}. Applications that only send and receive records do not need this package.
 */
@NullMarked
package io.millrace.client.admin;

import org.jspecify.annotations.NullMarked;
