package io.millrace.storage.log;

import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.OptionalInt;
import java.util.function.Consumer;

/**
 * Validates all contents of a segment file, read-only. After an invalid position it continues at the next valid frame
 * header, so that it reports all of a damaged file.
 */
public record SegmentInspector(FileOps fileOps) {
    /** The result of a check. */
    public enum Verdict {
        /** The header of the file. */
        FILE_HEADER,
        /** A frame of a Raft entry. */
        FRAME,
        /**
         * Extents of one partition that were moved. Term is the partition's handle, Raft index the base offset of the
         * first.
         */
        MOVED,
        /** Zeros that fill the last block of a flush. */
        PADDING,
        /** The footer of a sealed file. */
        FOOTER,
        /** Bytes of none of these kinds. */
        INVALID,
        /** A newer release wrote the rest, which is not validated. */
        NEWER_FORMAT
    }

    /**
     * The contents at one position.
     *
     * @param position in the file
     * @param bytes up to the next position
     * @param term of a frame, else 0
     * @param raftIndex of a frame, else 0
     * @param payloadBytes of a frame, else 0
     * @param detail additional text; may be empty
     */
    public record Place(
            Verdict verdict, long position, long bytes, long term, long raftIndex, int payloadBytes, String detail) {}

    /**
     * Visits all contents of a file, in order.
     *
     * @param file a segment file under its own name
     * @return whether all of it is valid
     * @throws StorageException IO
     */
    public boolean inspect(Path file, Consumer<Place> visitor) {
        OptionalInt number = SegmentName.parse(file.getFileName().toString());
        if (number.isEmpty()) {
            throw new IllegalArgumentException(file + " is not a valid segment file name");
        }
        try (LogFile opened = fileOps.open(file, FileOps.Access.READ)) {
            return inspect(new FrameScanner(opened, number.getAsInt(), FrameScanner.window()), visitor);
        } catch (IOException e) {
            throw StorageException.of("Failed to inspect " + file, e);
        }
    }

    private static boolean inspect(FrameScanner scanner, Consumer<Place> visitor) throws IOException {
        int position = 0;
        try {
            boolean valid = inspectHeader(scanner, visitor);
            position = SegmentHeader.BYTES;
            while (position < scanner.size()) {
                Place place = place(scanner, position);
                visitor.accept(place);
                valid &= place.verdict() != Verdict.INVALID;
                position += (int) place.bytes();
            }
            return valid;
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.NEWER_FORMAT) {
                throw e;
            }
            visitor.accept(new Place(Verdict.NEWER_FORMAT, position, scanner.size() - position, 0, 0, 0, e.toString()));
            return false;
        }
    }

    private static boolean inspectHeader(FrameScanner scanner, Consumer<Place> visitor) throws IOException {
        SegmentHeader header = scanner.fileHeader();
        long bytes = Math.min(SegmentHeader.BYTES, scanner.size());
        if (header == null) {
            visitor.accept(new Place(Verdict.INVALID, 0, bytes, 0, 0, 0, "no valid file header"));
            return false;
        }
        String detail = ShardLog.isMoved(header.file())
                ? "moved extents"
                : header.previousBytes() < 0 ? "first file" : "previous file: " + header.previousBytes() + " bytes";
        String format = "format " + SegmentHeader.version(header.file()) + ", ";
        visitor.accept(new Place(Verdict.FILE_HEADER, 0, bytes, 0, 0, 0, format + detail));
        return true;
    }

    private static Place place(FrameScanner scanner, int position) throws IOException {
        FrameScanner.Finding finding = scanner.at(position);
        if (finding instanceof FrameScanner.Valid valid) {
            FrameHeader header = valid.header();
            SegmentFooter footer = valid.footer();
            String detail = footer == null
                    ? "flush from " + header.flushStart()
                    : footer.frames() + " frames, " + footer.payloadBytes() + " bytes of payload";
            Verdict verdict = switch (header.kind()) {
                case DATA -> Verdict.FRAME;
                case PADDING -> Verdict.PADDING;
                case FOOTER -> Verdict.FOOTER;
                case MOVED -> Verdict.MOVED;
            };
            return new Place(
                    verdict,
                    position,
                    header.end() - position,
                    header.term(),
                    header.raftIndex(),
                    header.payloadBytes(),
                    detail);
        }
        String reason = finding instanceof FrameScanner.Invalid invalid ? invalid.reason() : "unexpected end of file";
        int next = scanner.nextHeader(position + FrameHeader.ALIGNMENT);
        long end = next < 0 ? scanner.size() : next;
        return new Place(Verdict.INVALID, position, end - position, 0, 0, 0, reason);
    }
}
