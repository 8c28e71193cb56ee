package io.millrace.objects.format;

/**
 * An object of a snapshot, in the repository of the manifest that names it. Immutable.
 *
 * @param size in bytes
 * @param sha256 of the object, in lowercase hexadecimal digits
 */
public record SnapshotPart(ObjectId id, int size, String sha256) {}
