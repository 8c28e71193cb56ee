package io.millrace.kafka.api.share;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.queue.worker.SendWindow;
import io.millrace.broker.share.ShareSession;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.call.ClientLink;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.protocol.Faults;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The share sessions of a broker. A session runs on the thread of the connection that opened it, and ends with that
 * connection. Its user may continue it on any other, as franz-go does for acknowledgements. Thread safe.
 */
public final class ShareSessions {
    private static final int MAX_SESSIONS = 10_000;
    private static final int MAX_PER_CONNECTION = 100;
    private static final int MAX_ID_LENGTH = 249;

    private final KafkaCore core;
    private final Semaphore free = new Semaphore(MAX_SESSIONS);
    private final Map<ClientLink, OfConnection> connections = new ConcurrentHashMap<>();

    /** The connection that has opened each session last. */
    private final Map<Key, OfConnection> openers = new ConcurrentHashMap<>();

    private record Key(QualifiedName group, String user, String member) {}

    /** The sessions that a connection has opened. Only its thread changes them. Compared by identity. */
    private static final class OfConnection {
        private final Executor loop;
        private final SendWindow window;
        private final Map<Key, OpenSession> sessions = new ConcurrentHashMap<>();

        private OfConnection(Executor loop, SendWindow window) {
            this.loop = loop;
            this.window = window;
        }
    }

    public ShareSessions(KafkaCore core) {
        this.core = core;
    }

    /** @param parser may throw INVALID_REQUEST */
    CompletableFuture<ShareResponse> run(Call call, Supplier<ShareRequest> parser) {
        ShareRequest request;
        try {
            request = parser.get();
            call.caller().require(Operation.READ, Resource.group(request.group()));
            check(request);
        } catch (FaultException e) {
            return failed(
                    ErrorTable.code(e.fault().code(), ErrorTable.Family.GROUP, false),
                    e.fault().message());
        }
        Key key = new Key(call.caller().qualify(request.group()), call.caller().user(), request.member());
        if (request.epoch() == ShareRequest.OPEN) {
            return CompletableFuture.completedFuture(request)
                    .thenComposeAsync(same -> open(key, same, call), call.loop());
        }
        OfConnection own = connections.get(call.link());
        OfConnection connection = own != null && own.sessions.containsKey(key) ? own : openers.get(key);
        return connection == null
                ? notFound()
                : CompletableFuture.completedFuture(request)
                        .thenComposeAsync(same -> inTurn(connection, key, same, call), connection.loop);
    }

    private static void check(ShareRequest request) {
        if (Stream.of(request.group(), request.member()).anyMatch(id -> id.isEmpty() || id.length() > MAX_ID_LENGTH)) {
            throw Faults.invalid("", "The group ID and the member ID must have 1 to " + MAX_ID_LENGTH + " characters.");
        }
        if (request.epoch() == ShareRequest.OPEN
                && request.fetch() != null
                && !request.partitions().values().stream().allMatch(List::isEmpty)) {
            throw Faults.invalid("", "A request that opens a share session cannot acknowledge records.");
        }
    }

    private CompletableFuture<ShareResponse> open(Key key, ShareRequest request, Call call) {
        if (request.fetch() == null) {
            return failed(KafkaError.INVALID_SHARE_SESSION_EPOCH, "Only ShareFetch can open a share session.");
        }
        OfConnection connection = connections.computeIfAbsent(call.link(), any -> connect(call));
        if (!connection.sessions.containsKey(key)) {
            if (connection.sessions.size() >= MAX_PER_CONNECTION || !free.tryAcquire()) {
                return limitReached(
                        request,
                        "A broker allows " + MAX_SESSIONS + " share sessions, and " + MAX_PER_CONNECTION
                                + " on one connection. Close unused consumers.");
            }
            connection.sessions.put(
                    key,
                    new OpenSession(core, new ShareSession.Context(connection.loop, connection.window, core.nanos())));
        }
        openers.put(key, connection);
        return inTurn(connection, key, request, call);
    }

    private CompletableFuture<ShareResponse> inTurn(OfConnection connection, Key key, ShareRequest request, Call call) {
        OpenSession session = connection.sessions.get(key);
        return session == null ? notFound() : session.inTurn(() -> inSession(connection, key, session, request, call));
    }

    private CompletableFuture<ShareResponse> inSession(
            OfConnection connection, Key key, OpenSession session, ShareRequest request, Call call) {
        if (session.isClosed()) {
            return notFound();
        }
        if (!session.accepts(request.epoch())) {
            return failed(
                    KafkaError.INVALID_SHARE_SESSION_EPOCH,
                    "The request is out of sequence. Open a new share session.");
        }
        try {
            session.advance(request, call);
        } catch (FaultException e) {
            if (session.isNew()) {
                close(connection, key);
            }
            return limitReached(request, e.fault().message());
        }
        CompletableFuture<ShareResponse> response = session.run(request, call);
        if (request.epoch() == ShareRequest.CLOSE) {
            close(connection, key);
        }
        return response;
    }

    private OfConnection connect(Call call) {
        ClientLink link = call.link();
        OfConnection connection = new OfConnection(
                call.loop(), new SendWindow(core.core().admission(), call.caller(), link.disconnect()));
        var _ = link.closed()
                .thenRunAsync(
                        () -> {
                            connections.remove(link);
                            List.copyOf(connection.sessions.keySet()).forEach(key -> close(connection, key));
                            connection.window.close();
                        },
                        call.loop());
        return connection;
    }

    private void close(OfConnection connection, Key key) {
        openers.remove(key, connection);
        Objects.requireNonNull(connection.sessions.remove(key)).close();
        free.release();
    }

    /** Answers after the request's wait, because clients retry at once. */
    private CompletableFuture<ShareResponse> limitReached(ShareRequest request, String message) {
        CompletableFuture<ShareResponse> response = new CompletableFuture<>();
        var _ = core.timers()
                .schedule(
                        () -> response.complete(ShareResponse.failed(KafkaError.SHARE_SESSION_LIMIT_REACHED, message)),
                        Objects.requireNonNull(request.fetch()).maxWaitMillis(),
                        TimeUnit.MILLISECONDS);
        return response;
    }

    private static CompletableFuture<ShareResponse> notFound() {
        return failed(KafkaError.SHARE_SESSION_NOT_FOUND, "The share session has ended. Open a new one.");
    }

    private static CompletableFuture<ShareResponse> failed(short error, String message) {
        return CompletableFuture.completedFuture(ShareResponse.failed(error, message));
    }
}
