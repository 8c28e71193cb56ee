package io.millrace.broker.rpc.fetch;

import com.google.protobuf.MessageLite;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.broker.core.Core;
import io.millrace.broker.fetch.ClientFetches;
import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.fetch.OffsetSearches;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.forward.RemoteBacklogs;
import io.millrace.broker.forward.SplitCalls;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.quota.Throttle;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.FetchReply;
import io.millrace.broker.rpc.call.ForwardMark;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.broker.rpc.call.StartPoints;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.broker.rpc.group.HostedMember;
import io.millrace.broker.rpc.transport.RequestMemory;
import io.millrace.broker.rpc.transport.Transport;
import io.millrace.replication.Isolation;
import io.millrace.replication.TimeBounds;
import io.millrace.schemas.decode.RecordDecoder;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.v1.DecodeRequest;
import io.millrace.v1.DecodeResponse;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.ListOffsetsResponse;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SearchRequest;
import io.millrace.v1.SearchResponse;
import io.millrace.v1.SubscribeRequest;
import io.millrace.v1.SubscribeResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The gRPC service for reads. It only translates between messages and the core. */
public final class FetchService implements FetchServiceGrpc.AsyncService, BindableService {
    /** The start of a subscription occupies a thread, so it waits only as long as an election can take. */
    private static final Duration MAX_START_TIME = Duration.ofSeconds(10);

    private final Core core;
    private final SchemaRegistry schemas;
    private final @Nullable Forwarding forwarding;
    private final Executor readers;
    private final Executor blocking;
    private final ScheduledExecutorService timers;
    private final int maxResponseBytes;
    private final Errors errors;
    private final Deadlines deadlines;
    private final Gate gate;
    private final SubscribeStart start;
    private final HostedMember.Host members;

    public FetchService(
            Core core,
            SchemaRegistry schemas,
            @Nullable Forwarding forwarding,
            Executor readers,
            Executor blocking,
            ScheduledExecutorService timers,
            int maxResponseBytes,
            Errors errors,
            Deadlines deadlines,
            Gate gate,
            HostedMember.Host members) {
        this.core = core;
        this.schemas = schemas;
        this.forwarding = forwarding;
        this.readers = readers;
        this.blocking = blocking;
        this.timers = timers;
        this.maxResponseBytes = maxResponseBytes;
        this.errors = errors;
        this.deadlines = deadlines;
        this.gate = gate;
        this.start = new SubscribeStart(request -> listOffsets(request, others()), members.positions()::claim);
        this.members = members;
    }

    /** Binds the generated service, except that Fetch responds with a {@link FetchReply}. */
    @Override
    public ServerServiceDefinition bindService() {
        ServerServiceDefinition generated = FetchServiceGrpc.bindService(this);
        MethodDescriptor<FetchRequest, FetchResponse> usual = FetchServiceGrpc.getFetchMethod();
        List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>(generated.getMethods());
        methods.removeIf(each -> each.getMethodDescriptor().equals(usual));
        methods.add(ServerMethodDefinition.create(
                usual.toBuilder(usual.getRequestMarshaller(), new LentReplies()).build(),
                ServerCalls.asyncBidiStreamingCall(this::openFetch)));
        ServiceDescriptor.Builder descriptor = ServiceDescriptor.newBuilder(FetchServiceGrpc.SERVICE_NAME)
                .setSchemaDescriptor(generated.getServiceDescriptor().getSchemaDescriptor());
        methods.forEach(each -> descriptor.addMethod(each.getMethodDescriptor()));
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(service::addMethod);
        return service.build();
    }

    private StreamObserver<FetchRequest> openFetch(StreamObserver<FetchReply> responses) {
        FetchStream stream = new FetchStream(
                reads(others(), true).compose(FetchService::withIsolation), errors, gate, (ServerCallStreamObserver<
                                FetchReply>)
                        responses);
        stream.begin();
        return stream;
    }

    /** Sets the default in the request, because a leader of release 0.5 to which it is forwarded has another one. */
    private static FetchRequest withIsolation(FetchRequest request) {
        return request.hasIsolation()
                ? request
                : request.toBuilder()
                        .setIsolation(io.millrace.v1.Isolation.READ_COMMITTED)
                        .build();
    }

    /** Returns what creates the reads of the call that runs on this thread. Other threads of the call may use it. */
    private Function<FetchRequest, BudgetedRead> reads(@Nullable Forwarding others, boolean lends) {
        Caller caller = Callers.current();
        ClientFetches fetches =
                new ClientFetches(core.fetches(), core.admission(), Transport.loopOfCurrentCall(readers));
        Context.current().addListener(ended -> fetches.close(), Runnable::run);
        Readings readings = new Readings(
                fetches,
                core.fetches().stats(),
                others == null ? errors : errors.withoutLeaders(), // the client cannot reach the leaders
                readers,
                maxResponseBytes,
                Context.current(),
                others,
                new RemoteBacklogs(),
                lends);
        Throttle throttle = Callers.tenant().newReadThrottle();
        Context.current().addListener(ended -> throttle.release(), Runnable::run);
        return request -> new BudgetedRead(request, readings, core.admission(), caller, throttle, deadlines.nanos());
    }

    /** Returns what forwards requests of the current call; null: its client connects to the leaders. */
    private @Nullable Forwarding others() {
        return ForwardMark.isOnCurrentCall() ? forwarding : null;
    }

    @Override
    public void subscribe(SubscribeRequest base, StreamObserver<SubscribeResponse> responses) {
        ReadRequest request = ReadRequests.of(base);
        serve(
                request,
                topic -> subscription(topic, request, begin(topic, request).partitions()),
                responses);
    }

    @Override
    public void read(ReadRequest request, StreamObserver<SubscribeResponse> responses) {
        ForwardMark.runMarked(() -> serve(request, topic -> read(topic, request), responses));
    }

    private void serve(
            ReadRequest request,
            Function<Topic, StreamedRead<SubscribeResponse>> read,
            StreamObserver<SubscribeResponse> responses) {
        try {
            Topic topic =
                    core.partitions().topic(Callers.current(), request.getBase().getTopic());
            ReadRequests.check(request);
            stream(read.apply(topic), others(), responses);
        } catch (RuntimeException e) {
            responses.onError(errors.exception(e));
        }
    }

    private StreamedRead<SubscribeResponse> read(Topic topic, ReadRequest request) {
        Callers.current().requireTopic(Operation.READ, topic.name());
        if (request.getShared()) {
            return new SharedRead(
                    request,
                    subscription(topic, request, List.of()),
                    new HostedMember(members, topic, request.getBase()),
                    timers,
                    deadlines.nanos());
        }
        SubscribeStart.Started started = begin(topic, request);
        return new BookmarkedRead(
                subscription(topic, request, started.partitions()), started.plan(), deadlines.nanos());
    }

    private FetchSubscription subscription(Topic topic, ReadRequest request, List<SubscribedPartition> partitions) {
        SubscribeRequest base = request.getBase();
        boolean isFixed = base.getPartitionsCount() > 0 || ReadRequests.to(request) != null || request.getShared();
        return new FetchSubscription(
                topic,
                base.getGroup(),
                partitions,
                isFixed ? AddedPartitions.none() : added(topic, base),
                ReadRequests.messages(base),
                deadlines);
    }

    /** A forwarded subscription outlasts an election at its start, as it does later. */
    private SubscribeStart.Started begin(Topic topic, ReadRequest request) {
        List<Integer> numbers = core.partitions()
                .numbers(
                        topic,
                        request.getBase().getPartitionsList().stream()
                                .distinct()
                                .toList());
        Forwarding others = others();
        return others == null
                ? start.of(topic, request, numbers)
                : others.untilLeadersRespond(
                        deadlines.ofPartialResultAtMost(MAX_START_TIME), () -> start.of(topic, request, numbers));
    }

    private AddedPartitions added(Topic topic, SubscribeRequest request) {
        return new AddedPartitions(
                () -> {
                    Topic now = Partitions.asOf(core.partitions().image(), topic);
                    return now.isGrowing() ? 0 : now.partitions().size();
                },
                numbers -> start.added(request, numbers),
                Context.current().fixedContextExecutor(blocking));
    }

    @Override
    public void search(SearchRequest request, StreamObserver<SearchResponse> responses) {
        try {
            Callers.current().requireTopic(Operation.READ, request.getTopic());
            Topic topic = core.partitions().topic(Callers.current(), request.getTopic());
            SubscribeStart offsets = new SubscribeStart(queries -> listOffsets(queries, forwarding), start.claims());
            SearchPlan plan = SearchPlan.of(topic, request, offsets);
            RecordDecoder decoder =
                    new RecordDecoder(schemas, Callers.current(), false, Context.current()::isCancelled);
            ConnectionBuffers.Hold memory = RequestMemory.ofCurrentCall().keep(0);
            Context.current().addListener(ended -> memory.close(), Runnable::run);
            stream(new RecordSearch(request, plan, decoder, memory, deadlines), forwarding, responses);
        } catch (RuntimeException e) {
            responses.onError(errors.exception(e));
        }
    }

    @Override
    public void decode(DecodeRequest request, StreamObserver<DecodeResponse> responses) {
        Unary.answer(
                responses,
                errors,
                () -> DecodedWire.response(
                        request, new RecordDecoder(schemas, Callers.current(), true, Context.current()::isCancelled)));
    }

    private <R extends MessageLite> void stream(
            StreamedRead<R> read, @Nullable Forwarding others, StreamObserver<R> responses) {
        new SubscribeStream<>(read, reads(others, false), timers, readers, errors, gate, (ServerCallStreamObserver<R>)
                        responses)
                .begin();
    }

    @Override
    public void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> responses) {
        Forwarding others = others();
        Unary.answerLater(
                responses,
                errors,
                () -> RequestMemory.keptDuring(() -> others == null
                        ? offsetsLater(request)
                        : others.scatter(
                                SplitCalls.LIST_OFFSETS,
                                request,
                                deadlines.ofParts(SplitCalls.LIST_OFFSETS),
                                this::offsetsLater)));
    }

    private CompletableFuture<ListOffsetsResponse> offsetsLater(ListOffsetsRequest request) {
        return searches(request)
                .start(Context.current().fixedContextExecutor(blocking))
                .thenApply(FetchService::offsets);
    }

    /** Answers the call that runs on this thread. */
    private ListOffsetsResponse listOffsets(ListOffsetsRequest request, @Nullable Forwarding others) {
        return others == null
                ? offsetsHere(request)
                : others.call(SplitCalls.LIST_OFFSETS, request, deadlines.ofCall(), this::offsetsHere);
    }

    private ListOffsetsResponse offsetsHere(ListOffsetsRequest request) {
        return offsets(searches(request).await());
    }

    private static ListOffsetsResponse offsets(List<OffsetAnswer> answers) {
        return ListOffsetsResponse.newBuilder().addAllAnswers(answers).build();
    }

    private OffsetSearches<OffsetQuery, OffsetAnswer> searches(ListOffsetsRequest request) {
        Context call = Context.current();
        long deadline = deadlines.ofPartialResult();
        return new OffsetSearches<>(
                request.getQueriesList(),
                this::answer,
                this::failed,
                () -> call.isCancelled() || deadlines.nanos().getAsLong() - deadline > 0);
    }

    private OffsetAnswer answer(OffsetQuery query) {
        Partitions.Place place =
                core.partitions().place(Callers.current(), null, query.getTopic(), query.getPartition());
        Fetches.FoundOffset found = core.fetches()
                .tryFind(
                        place,
                        StartPoints.of(query.getPoint(), new Fetches.StartPoint.AtEnd()),
                        query.getUncommitted() ? Isolation.UNCOMMITTED : Isolation.COMMITTED);
        OffsetAnswer.Builder answer = OffsetAnswer.newBuilder();
        if (query.getPoint().hasTimestampMillis()) {
            TimeBounds bounds =
                    place.shard().timeBounds(place.id(), query.getPoint().getTimestampMillis(), found.offset());
            answer.setHasDeleted(bounds.hasDeleted());
            if (query.getUncommitted()) {
                answer.setOlderEnd(bounds.olderEnd());
            }
        }
        return answer.setOffset(found.offset())
                .setTimestampMillis(found.timestampMillis())
                .setLeaderEpoch(found.leaderEpoch())
                .setLogStart(found.status().logStart())
                .setLogEnd(found.status().logEnd())
                .build();
    }

    private OffsetAnswer failed(OffsetQuery query, RuntimeException failure) {
        return OffsetAnswer.newBuilder()
                .setError(errors.detail(failure, Topic.resource(query.getTopic(), query.getPartition())))
                .setOffset(-1)
                .setTimestampMillis(-1)
                .build();
    }
}
