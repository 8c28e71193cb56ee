package io.millrace.storage;

/**
 * Where a block is in the object store. It is the same on all replicas.
 *
 * @param position first byte in the pack
 * @param level how often the block's records were merged with those of other blocks
 */
public record BlockLocation(PackId pack, int position, int level) {
    public BlockLocation {
        if (position < 0 || level < 0) {
            throw new IllegalArgumentException("invalid block of level " + level + " at " + position + " in " + pack);
        }
    }
}
