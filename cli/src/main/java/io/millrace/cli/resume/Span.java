package io.millrace.cli.resume;

/** The offsets {@code [from, to)} of a partition. */
public record Span(long from, long to) {
    /** Returns the smallest span that contains both. */
    Span and(Span other) {
        return new Span(Math.min(from, other.from), Math.max(to, other.to));
    }
}
