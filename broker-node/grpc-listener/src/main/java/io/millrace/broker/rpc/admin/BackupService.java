package io.millrace.broker.rpc.admin;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.tiered.TieredStorage;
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

/** The gRPC service for backups. It passes the calls to {@link TieredStorage}. */
public final class BackupService extends BackupServiceGrpc.BackupServiceImplBase {
    private final TieredStorage storage;
    private final Errors errors;
    private final RestoreCalls restores;

    public BackupService(TieredStorage storage, Errors errors, Gate gate) {
        this.storage = storage;
        this.errors = errors;
        this.restores = new RestoreCalls(storage, errors, gate);
    }

    @Override
    public void describeBackup(DescribeBackupRequest request, StreamObserver<BackupStatus> responses) {
        Unary.answer(responses, errors, () -> storage.status(Callers.current()));
    }

    @Override
    public void createBackup(CreateBackupRequest request, StreamObserver<BackupStatus> responses) {
        Unary.answer(responses, errors, () -> storage.create(Callers.current()));
    }

    @Override
    public void pruneBackups(PruneBackupsRequest request, StreamObserver<BackupStatus> responses) {
        Unary.answer(responses, errors, () -> storage.prune(Callers.current()));
    }

    @Override
    public void initRepository(InitRepositoryRequest request, StreamObserver<BackupStatus> responses) {
        Unary.answer(responses, errors, () -> storage.init(Callers.current()));
    }

    @Override
    public void listRepositories(ListRepositoriesRequest request, StreamObserver<ListRepositoriesResponse> responses) {
        Unary.answer(
                responses, errors, () -> storage.inspection(Callers.current()).list());
    }

    @Override
    public void listRestorePoints(
            ListRestorePointsRequest request, StreamObserver<ListRestorePointsResponse> responses) {
        Unary.answer(
                responses,
                errors,
                () -> storage.inspection(Callers.current())
                        .restorePoints(request.getRepository(), request.getFromNumber()));
    }

    @Override
    public void restoreBackup(RestoreBackupRequest request, StreamObserver<RestoreBackupResponse> responses) {
        restores.run(request, (ServerCallStreamObserver<RestoreBackupResponse>) responses);
    }

    @Override
    public void verifyBackup(VerifyBackupRequest request, StreamObserver<VerifyBackupResponse> responses) {
        restores.verify(request, (ServerCallStreamObserver<VerifyBackupResponse>) responses);
    }

    @Override
    public void cancelRestore(CancelRestoreRequest request, StreamObserver<CancelRestoreResponse> responses) {
        Unary.answer(responses, errors, () -> {
            storage.cancelRestore(Callers.current());
            return CancelRestoreResponse.getDefaultInstance();
        });
    }

    @Override
    public void testObjectStore(TestObjectStoreRequest request, StreamObserver<TestObjectStoreResponse> responses) {
        Unary.answer(
                responses, errors, () -> storage.inspection(Callers.current()).test());
    }
}
