package io.millrace.client.transport;

import io.millrace.v1.BackupServiceGrpc;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.CancelRestoreRequest;
import io.millrace.v1.CancelRestoreResponse;
import io.millrace.v1.CreateBackupRequest;
import io.millrace.v1.DescribeBackupRequest;
import io.millrace.v1.InitRepositoryRequest;
import io.millrace.v1.ListRepositoriesRequest;
import io.millrace.v1.ListRepositoriesResponse;
import io.millrace.v1.ListRestorePointsRequest;
import io.millrace.v1.ListRestorePointsResponse;
import io.millrace.v1.PruneBackupsRequest;
import io.millrace.v1.RestoreBackupRequest;
import io.millrace.v1.RestoreBackupResponse;
import io.millrace.v1.TestObjectStoreRequest;
import io.millrace.v1.TestObjectStoreResponse;
import io.millrace.v1.VerifyBackupRequest;
import io.millrace.v1.VerifyBackupResponse;

/** The calls of {@code BackupService}. */
public final class BackupCalls {
    public static final Unary<DescribeBackupRequest, BackupStatus> DESCRIBE =
            Unary.repeatable(BackupServiceGrpc.getDescribeBackupMethod());
    public static final Unary<ListRepositoriesRequest, ListRepositoriesResponse> LIST_REPOSITORIES =
            Unary.repeatable(BackupServiceGrpc.getListRepositoriesMethod());
    public static final Unary<ListRestorePointsRequest, ListRestorePointsResponse> LIST_RESTORE_POINTS =
            Unary.repeatable(BackupServiceGrpc.getListRestorePointsMethod());
    public static final Unary<CreateBackupRequest, BackupStatus> CREATE =
            Unary.once(BackupServiceGrpc.getCreateBackupMethod());
    public static final Unary<PruneBackupsRequest, BackupStatus> PRUNE =
            Unary.once(BackupServiceGrpc.getPruneBackupsMethod());
    public static final Unary<InitRepositoryRequest, BackupStatus> INIT =
            Unary.once(BackupServiceGrpc.getInitRepositoryMethod());
    public static final ServerStream<RestoreBackupRequest, RestoreBackupResponse> RESTORE =
            new ServerStream<>(BackupServiceGrpc.getRestoreBackupMethod());
    public static final ServerStream<VerifyBackupRequest, VerifyBackupResponse> VERIFY =
            new ServerStream<>(BackupServiceGrpc.getVerifyBackupMethod());
    public static final Unary<CancelRestoreRequest, CancelRestoreResponse> CANCEL_RESTORE =
            Unary.once(BackupServiceGrpc.getCancelRestoreMethod());
    public static final Unary<TestObjectStoreRequest, TestObjectStoreResponse> TEST_STORE =
            Unary.once(BackupServiceGrpc.getTestObjectStoreMethod());

    private BackupCalls() {}
}
