package io.millrace.broker.rpc.call;

import java.net.InetSocketAddress;
import java.time.Duration;

/**
 * The settings of the gRPC listener.
 *
 * @param maxResponseBytes limits the records in one response to a fetch
 * @param maxAnswerBytes limits the memory of all other responses that clients have not read yet
 * @param requestTimeout applies to calls without a deadline
 */
public record GrpcSettings(
        InetSocketAddress address,
        int brokerId,
        String version,
        int maxBatchBytes,
        int maxResponseBytes,
        long maxAnswerBytes,
        int maxCallsPerConnection,
        Duration requestTimeout,
        Duration stallTime) {}
