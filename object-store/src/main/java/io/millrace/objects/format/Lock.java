package io.millrace.objects.format;

/**
 * Keeps all objects of a repository, up to the number of its id, from garbage collection. Immutable.
 *
 * @param clusterId of the cluster that needs the objects
 * @param timeMillis when the lock was written
 * @param reason for an operator, such as {@code restore} or {@code fenced}
 */
public record Lock(ObjectId id, String clusterId, long timeMillis, String reason) {}
