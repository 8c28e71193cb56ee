package io.millrace.client.transport;

import io.millrace.v1.AbortTransactionRequest;
import io.millrace.v1.AbortTransactionResponse;
import io.millrace.v1.DescribeTransactionRequest;
import io.millrace.v1.DescribeTransactionResponse;
import io.millrace.v1.EndTransactionRequest;
import io.millrace.v1.EndTransactionResponse;
import io.millrace.v1.InitTransactionsRequest;
import io.millrace.v1.InitTransactionsResponse;
import io.millrace.v1.ListTransactionsRequest;
import io.millrace.v1.ListTransactionsResponse;
import io.millrace.v1.TransactionServiceGrpc;
import io.millrace.v1.WriteTransactionRequest;
import io.millrace.v1.WriteTransactionResponse;

/** The calls for transactions. */
public final class TransactionCalls {
    /** An abandoned attempt could arrive after the next one, and fence its producer. */
    public static final Unary<InitTransactionsRequest, InitTransactionsResponse> INIT =
            Unary.once(TransactionServiceGrpc.getInitTransactionsMethod());

    public static final Unary<WriteTransactionRequest, WriteTransactionResponse> WRITE =
            Unary.once(TransactionServiceGrpc.getWriteTransactionMethod());
    public static final Unary<EndTransactionRequest, EndTransactionResponse> END =
            Unary.repeatable(TransactionServiceGrpc.getEndTransactionMethod());
    public static final Unary<ListTransactionsRequest, ListTransactionsResponse> LIST =
            Unary.repeatable(TransactionServiceGrpc.getListTransactionsMethod());
    public static final Unary<DescribeTransactionRequest, DescribeTransactionResponse> DESCRIBE =
            Unary.repeatable(TransactionServiceGrpc.getDescribeTransactionMethod());
    public static final Unary<AbortTransactionRequest, AbortTransactionResponse> ABORT =
            Unary.once(TransactionServiceGrpc.getAbortTransactionMethod());

    private TransactionCalls() {}
}
