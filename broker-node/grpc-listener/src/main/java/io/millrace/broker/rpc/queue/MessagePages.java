package io.millrace.broker.rpc.queue;

import com.google.protobuf.ByteString;
import io.millrace.broker.forward.queue.OperatorRequests;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.queue.admin.MessageScan;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.broker.queue.source.Loaded;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.broker.queue.worker.UnackedMessage;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.fetch.DecodedWire;
import io.millrace.broker.rpc.fetch.SearchFilter;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.management.wire.SearchTotals;
import io.millrace.management.wire.StoredMessages;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.schemas.decode.RecordDecoder;
import io.millrace.v1.BrowseQueueRequest;
import io.millrace.v1.BrowseQueueResponse;
import io.millrace.v1.BrowsedMessage;
import io.millrace.v1.MessageView;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.SearchedMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Answers one BrowseQueue call, with a page that is limited in count, bytes and time. It blocks. */
record MessagePages(QueueCore queues, OperatorRequests routed, RecordDecoder decoder, Deadlines deadlines) {
    private static final int USUAL_PAGE = 100;
    private static final int LARGEST_PAGE = 1_000;
    private static final int PAGE_BYTES = 1 << 20;

    private static final Duration WORK = Duration.ofMillis(400);

    BrowseQueueResponse browse(BrowseQueueRequest request) {
        String resource = QueueEntry.resource(request.getQueue());
        int limit = request.getLimit() == 0 ? USUAL_PAGE : request.getLimit();
        if (limit < 1 || limit > LARGEST_PAGE || request.getFromOffset() < 0) {
            throw Faults.invalid(
                    resource, "The limit must be between 1 and 1,000, and the offset must not be negative.");
        }
        if (request.getView() == MessageView.UNRECOGNIZED || request.getMaxValueBytes() < 0) {
            throw Faults.invalid(resource, "The view is unknown, or max_value_bytes is negative.");
        }
        if (request.hasSearch()
                && (request.getView() == MessageView.MESSAGE_VIEW_UNSPECIFIED || !request.getWithContent())) {
            throw Faults.invalid(resource, "A search of a queue requires a view and with_content.");
        }
        Named queue = queues.admin().get(Callers.current(), request.getQueue());
        return request.getView() == MessageView.MESSAGE_VIEW_UNSPECIFIED
                ? atAnyReplica(queue, request.toBuilder().setLimit(limit).build())
                : ofView(queue, request, limit);
    }

    private BrowseQueueResponse atAnyReplica(Named queue, BrowseQueueRequest request) {
        int partition = request.getPartition();
        return routed.atReplica(
                request.getQueue(),
                partition,
                QueueServiceGrpc.getBrowseQueueMethod(),
                request,
                same -> page(
                        MessageScan.ofRows(queues, queue, partition, request.getDead(), deadlines.ofCall()), request));
    }

    private BrowseQueueResponse ofView(Named queue, BrowseQueueRequest request, int limit) {
        long endNanos = deadlines.ofCallAtMost(WORK);
        BrowseQueueResponse.Builder page = BrowseQueueResponse.newBuilder().setView(request.getView());
        BrowseQueueRequest.Builder next = request.toBuilder().setAllPartitions(false);
        long bytes = 0;
        do {
            BrowseQueueResponse part = atLeader(
                    queue, next.setLimit(limit - page.getMessagesCount()).build());
            page.addAllMessages(part.getMessagesList());
            if (part.hasSearched()) {
                page.setSearched(SearchTotals.sum(page.getSearched(), part.getSearched()));
            }
            bytes += part.getMessagesList().stream()
                    .mapToLong(MessagePages::weight)
                    .sum();
            if (part.hasNextOffset()) {
                next.setFromOffset(part.getNextOffset());
                if (request.hasSearch()) {
                    continue;
                }
                break;
            }
            next.setPartition(next.getPartition() + 1).setFromOffset(0);
            if (!request.getAllPartitions()
                    || next.getPartition() == queue.topic().partitions().size()) {
                return page.build();
            }
        } while (page.getMessagesCount() < limit && !isFull(bytes) && isBefore(endNanos));
        return page.setNextPartition(next.getPartition())
                .setNextOffset(next.getFromOffset())
                .build();
    }

    private boolean isBefore(long nanos) {
        return deadlines.nanos().getAsLong() - nanos < 0;
    }

    private static long weight(BrowsedMessage message) {
        return message.getSerializedSize()
                + (long) StoredMessages.PROPERTY_WEIGHT * message.getAmqp().getSerializedSize();
    }

    private BrowseQueueResponse atLeader(Named queue, BrowseQueueRequest request) {
        BrowseQueueResponse page = routed.atLeader(
                queue.topic(), request.getPartition(), QueueServiceGrpc.getBrowseQueueMethod(), request, own -> {
                    MessageScan scan =
                            MessageScan.atLeader(queues, queue, own.getPartition(), own.getView(), deadlines.ofCall());
                    return own.hasSearch() ? matches(scan, own) : page(scan, own);
                });
        if (page.getView() != request.getView() || page.hasSearched() != request.hasSearch()) {
            throw Faults.failed(
                    ErrorCode.UNSUPPORTED_VERSION,
                    queue.queue().resource(),
                    "The leader of partition " + request.getPartition()
                            + " runs an older release, which cannot list these messages. Upgrade it first.");
        }
        return page;
    }

    private BrowseQueueResponse page(MessageScan scan, BrowseQueueRequest request) {
        long endNanos = deadlines.ofCallAtMost(WORK);
        List<QueueRecord> found = new ArrayList<>();
        long next = request.getFromOffset();
        do {
            MessageScan.Step step = scan.step(next);
            found.addAll(step.messages());
            next = step.next();
        } while (next != Long.MAX_VALUE && found.size() < request.getLimit() && isBefore(endNanos));
        MessageScan.Step wanted = new MessageScan.Step(found, next).first(request.getLimit());
        List<BrowsedMessage> messages = messages(scan, wanted, request);
        long end = wanted.first(messages.size()).next();
        BrowseQueueResponse.Builder page =
                BrowseQueueResponse.newBuilder().setView(request.getView()).addAllMessages(messages);
        return (end == Long.MAX_VALUE ? page : page.setNextOffset(end)).build();
    }

    /** Searches the messages of one read, until the page is full. */
    private BrowseQueueResponse matches(MessageScan scan, BrowseQueueRequest request) {
        SearchFilter filter = new SearchFilter(request.getSearch(), QueueEntry.resource(request.getQueue()), decoder);
        BrowseQueueResponse.Builder page = BrowseQueueResponse.newBuilder().setView(request.getView());
        SearchedMessages.Builder searched = page.getSearchedBuilder();
        MessageScan.Step step = scan.step(request.getFromOffset());
        int count = 0;
        try (Loaded<RecordSource.Selected> loaded = load(scan, step)) {
            long bytes = 0;
            for (QueueRecord state : step.within(loaded.value()).messages()) {
                count++;
                LogRecord record = loaded.value().records().get(state.offset());
                if (record == null) {
                    if (loaded.value().damaged().contains(state.offset())) {
                        filter.skip("The stored record is damaged, or missing from the object store.");
                    }
                    continue;
                }
                searched.setBytes(searched.getBytes() + length(record.key()) + length(record.value()));
                if (filter.matches(record)) {
                    BrowsedMessage message = message(scan, state, record, request);
                    page.addMessages(message);
                    bytes += weight(message);
                }
                if (page.getMessagesCount() == request.getLimit() || isFull(bytes)) {
                    break;
                }
            }
        }
        searched.setCount(count).setUnparsed(filter.unparsed());
        long next = step.first(count).next();
        return (next == Long.MAX_VALUE ? page : page.setNextOffset(next)).build();
    }

    private static int length(byte @Nullable [] bytes) {
        return bytes == null ? 0 : bytes.length;
    }

    private Loaded<RecordSource.Selected> load(MessageScan scan, MessageScan.Step step) {
        decoder.refresh();
        return scan.records(Callers.current(), step.messages());
    }

    private boolean isFull(long pageBytes) {
        return pageBytes >= PAGE_BYTES || decoder.outputBytes() >= DecodedWire.WORK_BYTES;
    }

    /** Converts as many of the first messages as fit into a page. */
    private List<BrowsedMessage> messages(MessageScan scan, MessageScan.Step step, BrowseQueueRequest request) {
        if (!request.getWithContent()) {
            return step.messages().stream()
                    .map(state -> message(scan, state, null, request))
                    .toList();
        }
        try (Loaded<RecordSource.Selected> loaded = load(scan, step)) {
            List<BrowsedMessage> messages = new ArrayList<>();
            long bytes = 0;
            for (QueueRecord state : step.within(loaded.value()).messages()) {
                if (isFull(bytes)) {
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

    private BrowsedMessage message(
            MessageScan scan, QueueRecord state, @Nullable LogRecord record, BrowseQueueRequest request) {
        BrowsedMessage.Builder wire = QueueWire.browsed(request.getPartition(), state, record);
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
            int maxBytes = request.hasMaxValueBytes() ? request.getMaxValueBytes() : Integer.MAX_VALUE;
            if (value != null && value.length > maxBytes) {
                wire.setValueBytes(value.length).getMessageBuilder().setValue(ByteString.copyFrom(value, 0, maxBytes));
            }
            if (request.getDecode()) {
                DecodedWire.of(decoder.key(record.key()), maxBytes).ifPresent(wire::setDecodedKey);
                DecodedWire.of(decoder.value(value), maxBytes).ifPresent(wire::setDecodedValue);
            }
        }
        return wire.build();
    }
}
