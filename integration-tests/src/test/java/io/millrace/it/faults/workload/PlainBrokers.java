package io.millrace.it.faults.workload;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.millrace.it.faults.testbed.Testbed;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;

/** Supplies a gRPC channel to a random broker, which forwards the calls. */
final class PlainBrokers implements Supplier<Channel>, AutoCloseable {
    private final List<ManagedChannel> channels;
    private final Random random;

    PlainBrokers(Testbed testbed, long seed) {
        channels = testbed.addresses().stream()
                .map(testbed.cluster().credentials()::grpcChannel)
                .toList();
        random = new Random(seed);
    }

    @Override
    public Channel get() {
        ManagedChannel channel = channels.get(random.nextInt(channels.size()));
        channel.resetConnectBackoff();
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
