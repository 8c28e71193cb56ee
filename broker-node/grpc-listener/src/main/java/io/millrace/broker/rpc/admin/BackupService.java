package io.millrace.broker.rpc.admin;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.store.ObjectStore;
import io.millrace.tiered.TieredStorage;
import io.millrace.tiered.admin.StoreInspection;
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
import java.util.List;
import java.util.function.Function;

/** The gRPC service for backups. It only translates between messages and {@link TieredStorage}. */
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
        answer(responses, storage::status);
    }

    @Override
    public void createBackup(CreateBackupRequest request, StreamObserver<BackupStatus> responses) {
        answer(responses, storage::create);
    }

    @Override
    public void pruneBackups(PruneBackupsRequest request, StreamObserver<BackupStatus> responses) {
        answer(responses, storage::prune);
    }

    @Override
    public void initRepository(InitRepositoryRequest request, StreamObserver<BackupStatus> responses) {
        answer(responses, storage::init);
    }

    private void answer(
            StreamObserver<BackupStatus> responses, Function<Caller, io.millrace.internal.v1.BackupStatus> action) {
        Unary.answer(responses, errors, () -> {
            BackupStatus.Builder status = BackupWire.status(action.apply(Callers.current()));
            storage.restoreProgress(Callers.current()).map(BackupWire::progress).ifPresent(status::setRestore);
            return status.build();
        });
    }

    @Override
    public void listRepositories(ListRepositoriesRequest request, StreamObserver<ListRepositoriesResponse> responses) {
        Unary.answer(
                responses,
                errors,
                () -> ListRepositoriesResponse.newBuilder()
                        .addAllRepositories(storage.inspection(Callers.current()).list().stream()
                                .map(BackupWire::repository)
                                .toList())
                        .build());
    }

    @Override
    public void listRestorePoints(
            ListRestorePointsRequest request, StreamObserver<ListRestorePointsResponse> responses) {
        Unary.answer(responses, errors, () -> {
            List<ManifestId> points = storage.inspection(Callers.current())
                    .restorePoints(request.getRepository(), request.getFromNumber(), ObjectStore.PAGE_SIZE);
            return ListRestorePointsResponse.newBuilder()
                    .addAllRestorePoints(points.stream().map(BackupWire::point).toList())
                    .setNextNumber(
                            points.size() < ObjectStore.PAGE_SIZE
                                    ? 0
                                    : points.get(points.size() - 1).number() + 1)
                    .build();
        });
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
        Unary.answer(responses, errors, () -> {
            StoreInspection.Test test = storage.inspection(Callers.current()).test();
            return TestObjectStoreResponse.newBuilder()
                    .setError(test.error())
                    .addAllWarnings(test.warnings())
                    .build();
        });
    }
}
