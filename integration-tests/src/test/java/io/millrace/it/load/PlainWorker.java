package io.millrace.it.load;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.v1.MessageSettlement;
import io.millrace.v1.QueueMessage;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.SettleAs;
import io.millrace.v1.SettleResult;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * A worker of a queue on nothing but gRPC's stubs, with a stream to each broker. It keeps to the rules of {@code QueueService.Work}, and tells a {@link JobLedger} what happens. All of it on one thread.
 */
public final class PlainWorker implements AutoCloseable {
    private static final int CREDIT = 10;
    private static final long PING_MILLIS = 250;

    private final String name;
    private final String queue;
    private final JobLedger ledger;
    private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    private final List<Link> links = new ArrayList<>();
    private boolean isClosed;

    public PlainWorker(String name, String queue, List<String> brokers, JobLedger ledger) {
        this(
                name,
                queue,
                brokers,
                ledger,
                broker -> ManagedChannelBuilder.forTarget(broker).usePlaintext().build());
    }

    public PlainWorker(
            String name,
            String queue,
            List<String> brokers,
            JobLedger ledger,
            Function<String, ManagedChannel> connect) {
        this.name = name;
        this.queue = queue;
        this.ledger = ledger;
        thread.execute(() -> {
            for (String broker : brokers) {
                Link link = new Link(connect.apply(broker));
                links.add(link);
                link.open();
            }
        });
        var _ = thread.scheduleWithFixedDelay(
                () -> links.forEach(Link::ping), PING_MILLIS, PING_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** One broker, over as many streams as it takes. */
    private final class Link {
        private final ManagedChannel channel;
        private final TreeMap<Long, Long> pings = new TreeMap<>();
        private final Map<Long, QueueMessage> unanswered = new HashMap<>();
        private StreamObserver<WorkRequest> requests = new Nowhere();
        private long stream;
        private long number;
        private long leaseNanos;

        Link(ManagedChannel channel) {
            this.channel = channel;
        }

        void open() {
            if (isClosed) {
                return;
            }
            channel.resetConnectBackoff(); // A broker may start at an address that was closed for minutes.
            long mine = ++stream;
            pings.clear();
            unanswered.clear();
            pings.put(0L, System.nanoTime());
            number = 0;
            requests = QueueServiceGrpc.newStub(channel).work(new StreamObserver<>() {
                @Override
                public void onNext(WorkResponse response) {
                    thread.execute(() -> {
                        if (mine == stream) {
                            hear(response);
                        }
                    });
                }

                @Override
                public void onError(Throwable failure) {
                    over(mine);
                }

                @Override
                public void onCompleted() {
                    over(mine);
                }
            });
            requests.onNext(WorkRequest.newBuilder()
                    .setHello(WorkRequest.Hello.newBuilder()
                            .setQueue(queue)
                            .setSessionId(ByteString.copyFrom(new byte[16])
                                    .substring(8)
                                    .concat(id())))
                    .build());
            credit(CREDIT);
        }

        /** Eight bytes of its own for each worker. */
        private ByteString id() {
            return ByteString.copyFrom(
                    java.nio.ByteBuffer.allocate(8).putLong(name.hashCode()).flip());
        }

        private void over(long which) {
            if (!isClosed) {
                var _ = thread.schedule(
                        () -> {
                            if (which == stream) {
                                open();
                            }
                        },
                        200,
                        TimeUnit.MILLISECONDS);
            }
        }

        void credit(int messages) {
            requests.onNext(WorkRequest.newBuilder()
                    .setCredit(WorkRequest.Credit.newBuilder()
                            .setMessages(messages)
                            .setBytes(messages * 1_000_000L))
                    .build());
        }

        void ping() {
            pings.put(++number, System.nanoTime());
            requests.onNext(WorkRequest.newBuilder()
                    .setPing(WorkRequest.Ping.newBuilder().setNumber(number))
                    .build());
        }

        private void hear(WorkResponse response) {
            switch (response.getMessageCase()) {
                case WELCOME ->
                    leaseNanos =
                            TimeUnit.MILLISECONDS.toNanos(response.getWelcome().getLeaseMillis());
                case DELIVERIES -> {
                    long asOf = pings.floorEntry(response.getDeliveries().getAsOfPing())
                            .getValue();
                    response.getDeliveries().getMessagesList().forEach(message -> work(message, asOf + leaseNanos));
                }
                case SETTLED -> {
                    QueueMessage message =
                            unanswered.remove(response.getSettled().getId());
                    SettleResult result = response.getSettled().getResults(0);
                    if (message != null && !result.hasError()) {
                        ledger.settled(message, result.getState());
                    }
                }
                default -> {}
            }
        }

        /** It takes no time but this thread's, so that it never outlasts a lease without being told. */
        private void work(QueueMessage message, long untilNanos) {
            credit(1);
            if (System.nanoTime() - untilNanos >= 0) {
                return;
            }
            boolean isDone = ledger.work(name, message, untilNanos);
            unanswered.put(++number, message);
            requests.onNext(WorkRequest.newBuilder()
                    .setSettle(WorkRequest.Settle.newBuilder()
                            .setId(number)
                            .addSettlements(MessageSettlement.newBuilder()
                                    .setSettleAs(isDone ? SettleAs.ACK : SettleAs.RETRY)
                                    .setReason(isDone ? "" : "no luck with " + name)
                                    .setPartition(message.getPartition())
                                    .setOffset(message.getOffset())
                                    .setAttempt(message.getAttempt())))
                    .build());
            if (ThreadLocalRandom.current().nextInt(2_000) == 0) {
                StreamObserver<WorkRequest> broken = requests;
                requests = new Nowhere(); // a stream that is over takes nothing: one refused ping would end them all
                broken.onError(new IllegalStateException("the worker crashes, and comes again"));
            }
        }
    }

    private static final class Nowhere implements StreamObserver<WorkRequest> {
        @Override
        public void onNext(WorkRequest request) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
    }

    @Override
    public void close() {
        thread.execute(() -> {
            isClosed = true;
            links.forEach(link -> link.channel.shutdownNow());
        });
        thread.shutdown();
    }
}
