package io.millrace.tiered.repository;

import io.millrace.storage.index.ExtentRow;

/** What the size of a pack, from a listing or a HEAD request, shows about its blocks. */
public enum PackState {
    PRESENT,
    MISSING,
    TRUNCATED;

    /** The size of a pack that does not exist. */
    public static final long NO_SIZE = -1;

    /** Returns the size that a pack needs to contain a block. */
    public static long neededSize(ExtentRow block) {
        return (long) block.location().position() + block.length();
    }

    public static PackState of(long size, long neededSize) {
        return size == NO_SIZE ? MISSING : size < neededSize ? TRUNCATED : PRESENT;
    }

    public static PackState of(long size, ExtentRow block) {
        return of(size, neededSize(block));
    }
}
