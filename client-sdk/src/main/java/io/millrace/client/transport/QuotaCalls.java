package io.millrace.client.transport;

import io.millrace.v1.AlterQuotasRequest;
import io.millrace.v1.AlterQuotasResponse;
import io.millrace.v1.ListQuotasRequest;
import io.millrace.v1.ListQuotasResponse;
import io.millrace.v1.QuotaServiceGrpc;

/** The calls of {@code QuotaService}. */
public final class QuotaCalls {
    public static final Unary<AlterQuotasRequest, AlterQuotasResponse> ALTER_QUOTAS =
            Unary.repeatable(QuotaServiceGrpc.getAlterQuotasMethod());
    public static final Unary<ListQuotasRequest, ListQuotasResponse> LIST_QUOTAS =
            Unary.repeatable(QuotaServiceGrpc.getListQuotasMethod());

    private QuotaCalls() {}
}
