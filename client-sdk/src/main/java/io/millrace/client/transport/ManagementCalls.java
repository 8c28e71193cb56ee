package io.millrace.client.transport;

import io.millrace.v1.BindRequest;
import io.millrace.v1.BindResponse;
import io.millrace.v1.BrokerServiceGrpc;
import io.millrace.v1.ConnectionServiceGrpc;
import io.millrace.v1.DeclareAmqpQueueRequest;
import io.millrace.v1.DeclareAmqpQueueResponse;
import io.millrace.v1.DeclareExchangeRequest;
import io.millrace.v1.DeclareExchangeResponse;
import io.millrace.v1.DeleteAmqpQueueRequest;
import io.millrace.v1.DeleteAmqpQueueResponse;
import io.millrace.v1.DeleteExchangeRequest;
import io.millrace.v1.DeleteExchangeResponse;
import io.millrace.v1.DescribeBrokerRequest;
import io.millrace.v1.DescribeBrokerResponse;
import io.millrace.v1.DescribeConnectionRequest;
import io.millrace.v1.DescribeConnectionResponse;
import io.millrace.v1.DescribeExchangeRequest;
import io.millrace.v1.DescribeExchangeResponse;
import io.millrace.v1.DisconnectRequest;
import io.millrace.v1.DisconnectResponse;
import io.millrace.v1.ExchangeServiceGrpc;
import io.millrace.v1.ExportDefinitionsRequest;
import io.millrace.v1.ExportDefinitionsResponse;
import io.millrace.v1.GetMessagesRequest;
import io.millrace.v1.GetMessagesResponse;
import io.millrace.v1.ImportDefinitionsRequest;
import io.millrace.v1.ImportDefinitionsResponse;
import io.millrace.v1.ListAmqpQueuesRequest;
import io.millrace.v1.ListAmqpQueuesResponse;
import io.millrace.v1.ListBindingsRequest;
import io.millrace.v1.ListBindingsResponse;
import io.millrace.v1.ListConnectionsRequest;
import io.millrace.v1.ListConnectionsResponse;
import io.millrace.v1.ListExchangesRequest;
import io.millrace.v1.ListExchangesResponse;
import io.millrace.v1.ListRefusalsRequest;
import io.millrace.v1.ListRefusalsResponse;
import io.millrace.v1.ListUnroutableRequest;
import io.millrace.v1.ListUnroutableResponse;
import io.millrace.v1.PublishMessageRequest;
import io.millrace.v1.PublishMessageResponse;
import io.millrace.v1.PurgeAmqpQueueRequest;
import io.millrace.v1.PurgeAmqpQueueResponse;
import io.millrace.v1.TestRouteRequest;
import io.millrace.v1.TestRouteResponse;
import io.millrace.v1.UnbindRequest;
import io.millrace.v1.UnbindResponse;

/** The calls for exchanges, AMQP queues, definitions, connections and brokers. */
public final class ManagementCalls {
    public static final Unary<ListExchangesRequest, ListExchangesResponse> LIST_EXCHANGES =
            Unary.repeatable(ExchangeServiceGrpc.getListExchangesMethod());
    public static final Unary<DescribeExchangeRequest, DescribeExchangeResponse> DESCRIBE_EXCHANGE =
            Unary.repeatable(ExchangeServiceGrpc.getDescribeExchangeMethod());
    public static final Unary<DeclareExchangeRequest, DeclareExchangeResponse> DECLARE_EXCHANGE =
            Unary.repeatable(ExchangeServiceGrpc.getDeclareExchangeMethod());
    public static final Unary<DeleteExchangeRequest, DeleteExchangeResponse> DELETE_EXCHANGE =
            Unary.once(ExchangeServiceGrpc.getDeleteExchangeMethod());
    public static final Unary<ListBindingsRequest, ListBindingsResponse> LIST_BINDINGS =
            Unary.repeatable(ExchangeServiceGrpc.getListBindingsMethod());
    public static final Unary<BindRequest, BindResponse> BIND = Unary.repeatable(ExchangeServiceGrpc.getBindMethod());
    public static final Unary<UnbindRequest, UnbindResponse> UNBIND = Unary.once(ExchangeServiceGrpc.getUnbindMethod());
    public static final Unary<PublishMessageRequest, PublishMessageResponse> PUBLISH_MESSAGE =
            Unary.once(ExchangeServiceGrpc.getPublishMessageMethod());
    public static final Unary<ListAmqpQueuesRequest, ListAmqpQueuesResponse> LIST_AMQP_QUEUES =
            Unary.repeatable(ExchangeServiceGrpc.getListAmqpQueuesMethod());
    public static final Unary<DeclareAmqpQueueRequest, DeclareAmqpQueueResponse> DECLARE_AMQP_QUEUE =
            Unary.repeatable(ExchangeServiceGrpc.getDeclareAmqpQueueMethod());
    public static final Unary<DeleteAmqpQueueRequest, DeleteAmqpQueueResponse> DELETE_AMQP_QUEUE =
            Unary.once(ExchangeServiceGrpc.getDeleteAmqpQueueMethod());
    public static final Unary<PurgeAmqpQueueRequest, PurgeAmqpQueueResponse> PURGE_AMQP_QUEUE =
            Unary.once(ExchangeServiceGrpc.getPurgeAmqpQueueMethod());
    public static final Unary<GetMessagesRequest, GetMessagesResponse> GET_MESSAGES =
            Unary.once(ExchangeServiceGrpc.getGetMessagesMethod());
    public static final Unary<ExportDefinitionsRequest, ExportDefinitionsResponse> EXPORT_DEFINITIONS =
            Unary.repeatable(ExchangeServiceGrpc.getExportDefinitionsMethod());

    /** An import is idempotent, but takes longer than the first attempt of a repeatable call may. */
    public static final Unary<ImportDefinitionsRequest, ImportDefinitionsResponse> IMPORT_DEFINITIONS =
            Unary.once(ExchangeServiceGrpc.getImportDefinitionsMethod());

    public static final Unary<ListConnectionsRequest, ListConnectionsResponse> LIST_CONNECTIONS =
            Unary.repeatable(ConnectionServiceGrpc.getListConnectionsMethod());
    public static final Unary<DescribeConnectionRequest, DescribeConnectionResponse> DESCRIBE_CONNECTION =
            Unary.repeatable(ConnectionServiceGrpc.getDescribeConnectionMethod());
    public static final Unary<DisconnectRequest, DisconnectResponse> DISCONNECT =
            Unary.once(ConnectionServiceGrpc.getDisconnectMethod());

    public static final Unary<ListRefusalsRequest, ListRefusalsResponse> LIST_REFUSALS =
            Unary.repeatable(ConnectionServiceGrpc.getListRefusalsMethod());
    public static final Unary<TestRouteRequest, TestRouteResponse> TEST_ROUTE =
            Unary.repeatable(ExchangeServiceGrpc.getTestRouteMethod());
    public static final Unary<ListUnroutableRequest, ListUnroutableResponse> LIST_UNROUTABLE =
            Unary.repeatable(ExchangeServiceGrpc.getListUnroutableMethod());
    public static final Unary<DescribeBrokerRequest, DescribeBrokerResponse> DESCRIBE_BROKER =
            Unary.repeatable(BrokerServiceGrpc.getDescribeBrokerMethod());

    private ManagementCalls() {}
}
