package io.millrace.broker.recovery;

import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.storage.StorageException;

/** Converts the failures of a stopped replica's files to the faults that decide a command's exit code. Pure. */
final class StorageFaults {
    private StorageFaults() {}

    static FaultException of(int shard, StorageException cause) {
        ErrorCode code = switch (cause.kind()) {
            case NEWER_FORMAT -> ErrorCode.NEWER_FORMAT;
            case CORRUPT -> ErrorCode.DAMAGED_DIRECTORY;
            default -> ErrorCode.DIRECTORY_NOT_WRITABLE;
        };
        return Faults.failed(
                code, "shard/" + shard, "Cannot use the files of the replica: " + cause.getMessage(), cause);
    }
}
