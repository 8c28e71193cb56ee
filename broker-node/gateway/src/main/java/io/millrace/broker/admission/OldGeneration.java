package io.millrace.broker.admission;

/** The old generation of a heap, and the collections that remove its garbage. */
public interface OldGeneration {
    static OldGeneration ofThisJvm() {
        return new JvmOldGeneration();
    }

    /** Returns the fraction of the heap that it occupies, including its garbage. */
    double usage();

    /**
     * Requests a collection, and blocks during it. Garbage may remain, because the JVM can ignore the request, or can
     * be {@link #isIncremental incremental}.
     */
    void collect();

    /** Whether {@link #collect} may only mark the garbage, which later young collections then remove in parts. */
    boolean isIncremental();

    /** Returns the number of completed collections that have removed all garbage. */
    long fullCollections();

    /** Returns the number of completed collections that can remove marked garbage. It is 0 unless it is incremental. */
    long partialCollections();
}
