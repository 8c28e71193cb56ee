package io.millrace.broker.rpc.fetch;

import io.grpc.Context;
import io.millrace.broker.fetch.FetchAnswer;
import io.millrace.broker.fetch.FetchQuery;
import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.fetch.PendingFetch;
import io.millrace.broker.fetch.ReadOrder;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.forward.Origin;
import io.millrace.broker.forward.Reading;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.WireBytes;
import io.millrace.common.Faults;
import io.millrace.replication.Isolation;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Creates the readings of one call. Converts its requests to fetch sessions, and their results to responses. Thread
 * safe.
 *
 * @param readers may block
 * @param loop the thread of the call's connection
 * @param call the context of the call, which has its caller
 * @param others reads the partitions that other brokers lead; null: the client reads there itself
 */
record Readings(
        Fetches fetches,
        ReadOrder order,
        Errors errors,
        Executor readers,
        Executor loop,
        int maxResponseBytes,
        Context call,
        @Nullable Forwarding others) {
    private static final int MAX_PARTS = 10_000;

    /** Throws the fault of an invalid request. */
    Reading of(FetchRequest request) {
        return Origin.within(call, () -> {
            Reading here = here(request);
            return others == null ? here : others.reading(request, maxBytes(request), this::here);
        });
    }

    private Reading here(FetchRequest request) {
        return new LocalReading(fetches.open(Callers.current(), query(request), order, loop));
    }

    private FetchQuery query(FetchRequest request) {
        if (request.getPartsCount() > MAX_PARTS) {
            throw Faults.invalid(
                    "",
                    "A fetch request can have at most " + MAX_PARTS + " parts, but this one has "
                            + request.getPartsCount() + ".");
        }
        List<FetchQuery.Part> parts = new ArrayList<>(request.getPartsCount());
        for (FetchPart part : request.getPartsList()) {
            parts.add(new FetchQuery.Part(
                    WireBytes.idOrNull(part.getTopicId(), "topic_id"),
                    part.getTopic(),
                    part.getPartition(),
                    part.getOffset(),
                    bounded(part.getMaxBytes()),
                    part.hasFence()
                            ? new FetchQuery.Fence(
                                    part.getFence().getGroup(), part.getFence().getOwnerEpoch())
                            : null,
                    part.hasLastEpoch() ? part.getLastEpoch() : -1));
        }
        return new FetchQuery(
                parts,
                Math.max(1, bounded(request.getMinBytes() == 0 ? 1 : request.getMinBytes())),
                maxBytes(request),
                TimeUnit.MILLISECONDS.toNanos(Integer.toUnsignedLong(request.getMaxWaitMillis())),
                request.getIsolation() == io.millrace.v1.Isolation.READ_UNCOMMITTED
                        ? Isolation.UNCOMMITTED
                        : Isolation.COMMITTED);
    }

    /** Returns the maximum size of the whole answer. */
    int maxBytes(FetchRequest request) {
        return bounded(request.getMaxBytes());
    }

    /** Limits an unsigned number of bytes to the broker's maximum; 0: the maximum. */
    private int bounded(int bytes) {
        return bytes <= 0 ? maxResponseBytes : Math.min(bytes, maxResponseBytes);
    }

    private FetchResponse response(List<FetchAnswer> answers) {
        FetchResponse.Builder response = FetchResponse.newBuilder();
        for (FetchAnswer answer : answers) {
            FetchResult.Builder result = FetchResult.newBuilder().setPart(answer.part());
            if (answer instanceof FetchAnswer.Records records) {
                Statuses.fill(result, records.status());
                result.setBatches(WireBytes.wrapped(records.batches()));
            } else if (answer instanceof FetchAnswer.Failed failed) {
                if (failed.status() != null) {
                    Statuses.fill(result, failed.status());
                }
                result.setError(errors.detail(failed.fault()));
            }
            response.addResults(result);
        }
        return response.build();
    }

    /** Reads partitions that this broker leads. */
    private final class LocalReading implements Reading {
        private final PendingFetch session;

        private LocalReading(PendingFetch session) {
            this.session = session;
        }

        @Override
        public void start(Runnable onReadable) {
            session.start(onReadable);
        }

        @Override
        public CompletableFuture<@Nullable FetchResponse> read(int allowedBytes) {
            return session.read(allowedBytes, read -> {
                if (read.neededBytes() > 0) {
                    throw new TooLargeException(read.neededBytes());
                }
                return response(read.answers());
            });
        }

        @Override
        public int remoteBytes() {
            return 0;
        }

        @Override
        public long availableBytes() {
            return session.availableBytes();
        }

        @Override
        public void rest() {
            // Nothing to release: the records stay in the log until they are read.
        }

        @Override
        public void cutShort() {
            session.endWait();
        }

        @Override
        public void abandon() {
            session.abandon();
        }
    }
}
