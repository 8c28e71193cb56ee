package io.millrace.replication.state.mirror;

import io.millrace.internal.v1.MirrorRow.Progress;

/**
 * What a link last stored about the copy of a partition. Times are milliseconds since the epoch; 0: never.
 *
 * @param sourceEnd the source's log end at {@code sourceEndMillis}; -1: it has not reported one yet
 * @param caughtUpMillis when the partition last had all records of its source
 * @param lostOffsets how many offsets the source deleted before they were copied
 * @param needsSweep the copy may have records that the source has deleted or erased
 * @param problem why the copy is interrupted; empty: it is not
 * @param failure why the copy has stopped permanently; empty: it has not
 * @param erasures the source's count of erasures, up to which the partition has repeated them
 */
public record MirrorProgress(
        long sourceEnd,
        long sourceEndMillis,
        long caughtUpMillis,
        long lostOffsets,
        boolean needsSweep,
        String problem,
        String failure,
        long erasures) {
    /** Longer texts are truncated. */
    public static final int MAX_TEXT_CHARS = 1_000;

    public static final MirrorProgress NONE = new MirrorProgress(-1, 0, 0, 0, false, "", "");

    public MirrorProgress {
        problem = truncated(problem);
        failure = truncated(failure);
    }

    /** Creates the progress of a partition that has repeated no erasure. */
    public MirrorProgress(
            long sourceEnd,
            long sourceEndMillis,
            long caughtUpMillis,
            long lostOffsets,
            boolean needsSweep,
            String problem,
            String failure) {
        this(sourceEnd, sourceEndMillis, caughtUpMillis, lostOffsets, needsSweep, problem, failure, 0);
    }

    private static String truncated(String text) {
        return text.length() <= MAX_TEXT_CHARS ? text : text.substring(0, MAX_TEXT_CHARS);
    }

    public static MirrorProgress of(Progress in) {
        return new MirrorProgress(
                in.hasSourceEnd() ? in.getSourceEnd() : -1,
                in.getSourceEndMillis(),
                in.getCaughtUpMillis(),
                in.getLostOffsets(),
                in.getNeedsSweep(),
                in.getProblem(),
                in.getFailure(),
                in.getErasures());
    }

    public Progress toMessage() {
        Progress.Builder out = Progress.newBuilder()
                .setSourceEndMillis(sourceEndMillis)
                .setCaughtUpMillis(caughtUpMillis)
                .setLostOffsets(lostOffsets)
                .setNeedsSweep(needsSweep)
                .setProblem(problem)
                .setFailure(failure)
                .setErasures(erasures);
        return (sourceEnd < 0 ? out : out.setSourceEnd(sourceEnd)).build();
    }
}
