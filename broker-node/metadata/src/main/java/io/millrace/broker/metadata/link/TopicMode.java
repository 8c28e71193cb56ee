package io.millrace.broker.metadata.link;

import org.jspecify.annotations.Nullable;

/**
 * Determines whether clients or a link may write to a topic. Immutable.
 *
 * @param mirror null: the topic has never been a mirror
 * @param readOnly neither clients nor a link may write
 * @param version counts the changes that the shards must apply; 0: there was none. It belongs to the topic, and so stays
 *     valid in a cluster that is restored from a backup
 * @param isPending a shard may not have applied this version yet
 * @param isFailover the promotion did not wait for the source's records
 * @param needsGap the topic may have lost records, so its partitions skip offsets when they become writable
 */
public record TopicMode(
        @Nullable Mirror mirror,
        boolean readOnly,
        long version,
        boolean isPending,
        boolean isFailover,
        boolean needsGap) {
    /** The mode of a new topic. */
    public static final TopicMode WRITABLE = new TopicMode(null, false, 0, false, false, false);

    /** Whether the topic belongs to a link, which may have stopped copying it. */
    public boolean isMirrored() {
        return isMirroring() || is(Mirror.State.FAILED);
    }

    public boolean isMirroring() {
        return is(Mirror.State.MIRRORING);
    }

    public boolean isPromoting() {
        return is(Mirror.State.PROMOTING);
    }

    public boolean is(Mirror.State state) {
        return mirror != null && mirror.state() == state;
    }

    /** Returns the next version, which the shards must apply. */
    public TopicMode next(@Nullable Mirror nextMirror, boolean nextReadOnly) {
        return new TopicMode(nextMirror, nextReadOnly, version + 1, true, false, needsGap);
    }

    public TopicMode asFailover(boolean next) {
        return new TopicMode(mirror, readOnly, version, isPending, next, needsGap);
    }

    /** Returns the mode with or without a gap to come. A topic that was always writable has no such change ahead. */
    public TopicMode needingGap(boolean next) {
        return new TopicMode(mirror, readOnly, version, isPending, isFailover, next && version > 0);
    }

    /** Returns the mode with a change that does not concern the shards. */
    public TopicMode with(Mirror next) {
        return new TopicMode(next, readOnly, version, isPending, isFailover, needsGap);
    }

    /** Returns the mode after all shards have applied it. That completes a promotion. */
    public TopicMode applied() {
        if (!isPending) {
            return this;
        }
        Mirror next = mirror != null && isPromoting() ? mirror.in(Mirror.State.PROMOTED, "") : mirror;
        return new TopicMode(next, readOnly, version, false, isFailover, needsGap && readOnly);
    }

    /** Returns the mode of a restored topic. The shards apply it again, since the backup may precede a change of theirs. */
    public TopicMode restored() {
        return version == 0 ? this : next(mirror, readOnly).asFailover(isFailover);
    }

    /** Returns the mode of a copy that is restored without the topic's link. A mirror becomes a read-only topic. */
    public TopicMode withoutLink() {
        return version == 0 ? this : next(null, readOnly || isMirrored()).asFailover(isFailover || isMirrored());
    }
}
