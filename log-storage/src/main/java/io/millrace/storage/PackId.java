package io.millrace.storage;

/**
 * Identifies a pack: an object in the object store that contains blocks of record batches.
 *
 * @param repository the cluster's number for the repository that has the pack
 * @param backup number of the backup that wrote it
 * @param random distinguishes the packs of a backup
 */
public record PackId(int repository, long backup, long random) {
    public PackId {
        if (repository < 0 || backup < 0) {
            throw new IllegalArgumentException("invalid pack of backup " + backup + " in repository " + repository);
        }
    }
}
