package io.millrace.it.faults.probe;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.millrace.client.NewTopic;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SubscribeResponse;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Many Read streams that start at the same time, as after a deployment. Each needs offsets from all leaders, and tries the next
 * broker after an error. Thread safe.
 */
final class StreamBurst implements AutoCloseable {
    private static final int STREAMS = 200;
    private static final int PARTITIONS = 6;

    /** This exceeds the pause that the probes accept, so they notice if the starts occupy a broker's threads. */
    private static final Duration ATTEMPT = Duration.ofSeconds(25);

    private final List<ManagedChannel> channels;
    private final ReadRequest request;
    private final Set<Integer> started = ConcurrentHashMap.newKeySet();
    private final Executor later = CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS);
    private volatile boolean isClosed;

    /** Creates the topic. The streams avoid the broker that the fault strikes. */
    StreamBurst(ForkedCluster cluster, String topic, int faultyBroker) {
        cluster.createTopic(NewTopic.of(topic, PARTITIONS).replicatedBy(3));
        ReadRequest.Builder read = ReadRequest.newBuilder();
        read.getBaseBuilder().setTopic(topic).setStopAtEnd(true);
        request = read.build();
        channels = cluster.ids().stream()
                .filter(id -> id != faultyBroker)
                .map(id -> cluster.credentials().grpcChannel(cluster.bootstrap(id)))
                .toList();
        channels.forEach(channel -> channel.getState(true));
    }

    void start() {
        for (int stream = 0; stream < STREAMS; stream++) {
            open(stream, stream);
        }
    }

    private void open(int stream, int attempt) {
        FetchServiceGrpc.newStub(channels.get(attempt % channels.size()))
                .withDeadlineAfter(ATTEMPT)
                .read(request, new StreamObserver<>() {
                    @Override
                    public void onNext(SubscribeResponse response) {
                        started.add(stream);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        if (!isClosed && !started.contains(stream)) {
                            later.execute(() -> open(stream, attempt + 1));
                        }
                    }

                    @Override
                    public void onCompleted() {}
                });
    }

    boolean haveAllStarted() {
        return started.size() == STREAMS;
    }

    @Override
    public void close() {
        isClosed = true;
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
