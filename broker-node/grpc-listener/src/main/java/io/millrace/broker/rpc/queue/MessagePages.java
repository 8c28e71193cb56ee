package io.millrace.broker.rpc.queue;

import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.queue.admin.MessageScan;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.admin.QueueBrowser;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.broker.queue.source.Loaded;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.broker.queue.worker.UnackedMessage;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.management.wire.StoredMessages;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.v1.BrowseQueueRequest;
import io.millrace.v1.BrowseQueueResponse;
import io.millrace.v1.BrowsedMessage;
import io.millrace.v1.MessageView;
import io.millrace.v1.QueueServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Answers BrowseQueue, with pages that are limited in count, bytes and time. Thread safe; blocks. */
record MessagePages(QueueCore queues, RemotePartitions remote, Deadlines deadlines) {
    private static final int USUAL_PAGE = 100;
    private static final int LARGEST_PAGE = 1_000;
    private static final int PAGE_BYTES = 1 << 20;

    /** Decoded properties can take forty times their size on the heap. */
    private static final int PROPERTY_WEIGHT = 8;

    private static final Duration WORK = Duration.ofMillis(400);

    CompletableFuture<BrowseQueueResponse> browse(BrowseQueueRequest request) {
        String resource = QueueEntry.resource(request.getQueue());
        int limit = request.getLimit() == 0 ? USUAL_PAGE : request.getLimit();
        if (limit < 1 || limit > LARGEST_PAGE || request.getFromOffset() < 0) {
            throw Faults.invalid(
                    resource, "The limit must be between 1 and 1,000, and the offset must not be negative.");
        }
        if (request.getView() == MessageView.UNRECOGNIZED || request.getMaxValueBytes() < 0) {
            throw Faults.invalid(resource, "The view is unknown, or max_value_bytes is negative.");
        }
        return request.getView() == MessageView.MESSAGE_VIEW_UNSPECIFIED
                ? ofRows(request, limit)
                : CompletableFuture.completedFuture(ofView(request, limit));
    }

    private CompletableFuture<BrowseQueueResponse> ofRows(BrowseQueueRequest request, int limit) {
        var forwarded = remote.forward(
                request.getQueue(), request.getPartition(), QueueServiceGrpc.getBrowseQueueMethod(), request);
        if (forwarded.isPresent()) {
            return CompletableFuture.completedFuture(forwarded.get());
        }
        return queues.browser()
                .browse(
                        Callers.current(),
                        request.getQueue(),
                        request.getPartition(),
                        request.getDead(),
                        request.getFromOffset(),
                        limit,
                        request.getWithContent())
                .thenApply(MessagePages::page);
    }

    /** The response is serialized by the same thread, and counted by the server from then on. */
    private static BrowseQueueResponse page(Loaded<QueueBrowser.Page> loaded) {
        try (loaded) {
            BrowseQueueResponse.Builder response = BrowseQueueResponse.newBuilder();
            loaded.value().messages().forEach(one -> response.addMessages(QueueWire.browsed(one)));
            loaded.value().next().ifPresent(response::setNextOffset);
            return response.build();
        }
    }

    private BrowseQueueResponse ofView(BrowseQueueRequest request, int limit) {
        Named queue = queues.admin().get(Callers.current(), request.getQueue());
        long endNanos = deadlines.ofCallAtMost(WORK);
        BrowseQueueResponse.Builder page = BrowseQueueResponse.newBuilder().setView(request.getView());
        BrowseQueueRequest.Builder next = request.toBuilder().setAllPartitions(false);
        long bytes = 0;
        do {
            BrowseQueueResponse part = atLeader(
                    queue, next.setLimit(limit - page.getMessagesCount()).build());
            page.addAllMessages(part.getMessagesList());
            bytes += part.getMessagesList().stream()
                    .mapToLong(MessagePages::weight)
                    .sum();
            if (part.hasNextOffset()) {
                next.setFromOffset(part.getNextOffset());
                break;
            }
            next.setPartition(next.getPartition() + 1).setFromOffset(0);
            if (!request.getAllPartitions()
                    || next.getPartition() == queue.topic().partitions().size()) {
                return page.build();
            }
        } while (page.getMessagesCount() < limit && bytes < PAGE_BYTES && isBefore(endNanos));
        return page.setNextPartition(next.getPartition())
                .setNextOffset(next.getFromOffset())
                .build();
    }

    private boolean isBefore(long nanos) {
        return deadlines.nanos().getAsLong() - nanos < 0;
    }

    private static long weight(BrowsedMessage message) {
        return message.getSerializedSize()
                + (long) PROPERTY_WEIGHT * message.getAmqp().getSerializedSize();
    }

    private BrowseQueueResponse atLeader(Named queue, BrowseQueueRequest request) {
        BrowseQueueResponse page = remote.atLeader(
                queue.topic(),
                request.getPartition(),
                QueueServiceGrpc.getBrowseQueueMethod(),
                request,
                own -> scan(queue, own));
        if (page.getView() != request.getView()) {
            throw Faults.failed(
                    ErrorCode.UNSUPPORTED_VERSION,
                    queue.queue().resource(),
                    "The leader of partition " + request.getPartition()
                            + " runs an older release, which cannot list these messages. Upgrade it first.");
        }
        return page;
    }

    private BrowseQueueResponse scan(Named queue, BrowseQueueRequest request) {
        MessageScan scan =
                new MessageScan(queues, queue, request.getPartition(), request.getView(), deadlines.ofCall());
        long endNanos = deadlines.ofCallAtMost(WORK);
        List<QueueRecord> found = new ArrayList<>();
        long next = request.getFromOffset();
        do {
            MessageScan.Step step = scan.step(next);
            found.addAll(step.messages());
            next = step.next();
        } while (next != Long.MAX_VALUE && found.size() < request.getLimit() && isBefore(endNanos));
        List<BrowsedMessage> messages =
                messages(scan, found.subList(0, Math.min(found.size(), request.getLimit())), request);
        if (messages.size() < found.size()) {
            next = found.get(messages.size()).offset();
        }
        BrowseQueueResponse.Builder page =
                BrowseQueueResponse.newBuilder().setView(request.getView()).addAllMessages(messages);
        return (next == Long.MAX_VALUE ? page : page.setNextOffset(next)).build();
    }

    /** Converts as many of the first messages as fit into a page. */
    private static List<BrowsedMessage> messages(
            MessageScan scan, List<QueueRecord> states, BrowseQueueRequest request) {
        if (!request.getWithContent()) {
            return states.stream()
                    .map(state -> message(scan, state, null, request))
                    .toList();
        }
        try (Loaded<RecordSource.Selected> loaded = scan.records(Callers.current(), states)) {
            List<BrowsedMessage> messages = new ArrayList<>();
            long bytes = 0;
            for (QueueRecord state : states) {
                if (bytes >= PAGE_BYTES || state.offset() >= loaded.value().end()) {
                    break;
                }
                BrowsedMessage message =
                        message(scan, state, loaded.value().records().get(state.offset()), request);
                messages.add(message);
                bytes += weight(message);
            }
            return messages;
        }
    }

    private static BrowsedMessage message(
            MessageScan scan, QueueRecord state, @Nullable LogRecord record, BrowseQueueRequest request) {
        QueueRecord dated = state.dated(scan.place().shard().time()::date);
        BrowsedMessage.Builder wire =
                QueueWire.browsed(new QueueBrowser.Browsed(request.getPartition(), dated, record)).toBuilder();
        UnackedMessage lease = scan.unacked().get(state.offset());
        if (lease != null) {
            wire.setUnackedMillis(lease.ageMillis());
            Optional.ofNullable(lease.holder()).ifPresent(holder -> wire.setHolder(holder.client()));
        }
        if (record != null) {
            wire.addAllDeaths(StoredMessages.deaths(record));
            Optional.ofNullable(StoredMessages.amqp(record.headers(), request.getQueue()))
                    .ifPresent(wire::setAmqp);
            byte[] value = record.value();
            if (value != null && request.hasMaxValueBytes() && value.length > request.getMaxValueBytes()) {
                wire.setValueBytes(value.length)
                        .getMessageBuilder()
                        .setValue(ByteString.copyFrom(value, 0, request.getMaxValueBytes()));
            }
        }
        return wire.build();
    }
}
