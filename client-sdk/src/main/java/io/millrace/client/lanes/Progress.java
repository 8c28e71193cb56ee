package io.millrace.client.lanes;

import java.io.ByteArrayOutputStream;
import java.util.Base64;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The progress of a partition: all offsets below the position are finished, and from there to the end all except the
 * unfinished ones. It is stored as text with the committed position. So the next owner does not handle again what was
 * finished ahead of the position. Immutable.
 *
 * @param unfinished in ascending order; the first one is the position, if there is any
 */
public record Progress(long position, long end, List<Long> unfinished) {
    private static final String PREFIX = "done:";

    /** Maximum number of unfinished offsets. A text with more of them is damaged, or another application wrote it. */
    private static final int MAX_UNFINISHED = 1 << 20;

    public Progress {
        unfinished = List.copyOf(unfinished);
    }

    /** Returns the progress if nothing above the position is finished. */
    public static Progress at(long position) {
        return new Progress(position, position, List.of());
    }

    /**
     * Encodes the lengths of runs from the position on, alternately of unfinished and finished offsets. If they do not
     * fit, the text is truncated, and records that are finished beyond it will be handled again.
     *
     * @param maxChars maximum length of the text, which is ASCII
     */
    public String text(int maxChars) {
        int maxBytes = (maxChars - PREFIX.length()) / 4 * 3;
        ByteArrayOutputStream runs = new ByteArrayOutputStream();
        ByteArrayOutputStream pair = new ByteArrayOutputStream();
        Iterator<Long> rest = unfinished.iterator();
        long from = rest.hasNext() ? rest.next() : end;
        while (from < end) {
            long to = from + 1;
            long next = end;
            while (rest.hasNext()) {
                next = rest.next();
                if (next != to) {
                    break;
                }
                to++;
                next = end;
            }
            pair.reset();
            write(pair, to - from);
            write(pair, next - to);
            if (runs.size() + pair.size() > maxBytes) {
                break;
            }
            runs.writeBytes(pair.toByteArray());
            from = next;
        }
        return runs.size() == 0
                ? ""
                : PREFIX + Base64.getEncoder().withoutPadding().encodeToString(runs.toByteArray());
    }

    /**
     * Decodes a result of {@link #text} for this position. Any other text means that nothing above the position is
     * finished.
     */
    public static Progress parse(long position, String text) {
        if (!text.startsWith(PREFIX)) {
            return at(position);
        }
        NavigableSet<Long> unfinished = new TreeSet<>();
        long at = position;
        try {
            Runs runs = new Runs(Base64.getDecoder().decode(text.substring(PREFIX.length())));
            while (runs.hasNext()) {
                long open = runs.next();
                long done = runs.next();
                if (open > MAX_UNFINISHED - unfinished.size()) {
                    return at(position);
                }
                for (long each = at; each < at + open; each++) {
                    unfinished.add(each);
                }
                at = Math.addExact(at + open, done);
            }
        } catch (IllegalArgumentException | ArithmeticException e) {
            return at(position);
        }
        return of(position, at, unfinished);
    }

    /**
     * Returns this progress if the log has all its offsets, else only the position. A mirror may lack records that were
     * finished at its source, and after a failover new records take their offsets.
     */
    public Progress within(long logEnd) {
        return end <= logEnd ? this : at(position);
    }

    static Progress of(long position, long end, Collection<Long> unfinished) {
        return new Progress(position, end, List.copyOf(unfinished));
    }

    /** Writes seven bits per byte, the lowest ones first; the highest bit of a byte says that more follow. */
    private static void write(ByteArrayOutputStream out, long value) {
        long rest = value;
        while (rest > 0x7f) {
            out.write((int) (rest & 0x7f) | 0x80);
            rest >>>= 7;
        }
        out.write((int) rest);
    }

    private static final class Runs {
        private final byte[] bytes;
        private int at;

        Runs(byte[] bytes) {
            this.bytes = bytes;
        }

        boolean hasNext() {
            return at < bytes.length;
        }

        long next() {
            long value = 0;
            for (int shift = 0; shift < 63; shift += 7) {
                if (at == bytes.length) {
                    throw new IllegalArgumentException("truncated varint");
                }
                byte each = bytes[at++];
                value |= (long) (each & 0x7f) << shift;
                if (each >= 0) {
                    return value;
                }
            }
            throw new IllegalArgumentException("varint too long");
        }
    }
}
