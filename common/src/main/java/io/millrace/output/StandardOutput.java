package io.millrace.output;

import io.millrace.common.Directories;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The standard output of a command, which remembers the first failed write. A {@code PrintStream} does not throw when a
 * write fails. This stream writes nothing after a failure, since that would leave a gap, and {@link #check} reports the
 * failure. Thread safe.
 */
public final class StandardOutput extends OutputStream {
    private static final int FILE_TYPE = 0xF000;
    private static final int PIPE = 0x1000;
    private static final int REGULAR = 0x8000;
    private static final int SOCKET = 0xC000;

    private final OutputStream out;
    private final BooleanSupplier isPipe;
    private volatile @Nullable IOException failure;

    /** @param isPipe returns whether another process reads the output */
    public StandardOutput(OutputStream out, BooleanSupplier isPipe) {
        this.out = out;
        this.isPipe = isPipe;
    }

    /** Returns the standard output of this process. */
    public static StandardOutput ofProcess() {
        return new StandardOutput(
                new FileOutputStream(FileDescriptor.out),
                () -> Set.of(PIPE, SOCKET).contains(fileType()));
    }

    /** Returns the type of the output, or 0 if it is unknown. The text of an error would depend on the locale. */
    private static int fileType() {
        try {
            return (int) Files.getAttribute(Path.of("/dev/fd/1"), "unix:mode") & FILE_TYPE;
        } catch (IOException | RuntimeException e) {
            return 0;
        }
    }

    /** Returns whether another process reads the output. */
    public boolean isPipe() {
        return isPipe.getAsBoolean();
    }

    /** Prepares the output for a secret: if it is a regular file, only its owner and its group can open it afterwards. */
    public void closeToOthers() throws IOException {
        if (out instanceof FileOutputStream && fileType() == REGULAR) {
            Directories.closeToOthers(Path.of("/dev/fd/1"));
        }
    }

    /** Fsyncs the output if it is a regular file. */
    public void sync() throws IOException {
        if (out instanceof FileOutputStream file && fileType() == REGULAR) {
            try {
                file.getFD().sync();
            } catch (IOException e) {
                throw failed(e);
            }
        }
    }

    /**
     * Reports the first write that failed.
     *
     * @throws ClosedPipeException if the reader has closed the pipe
     */
    public void check() throws IOException {
        IOException first = failure;
        if (first instanceof ClosedPipeException) {
            throw new ClosedPipeException(first);
        }
        if (first != null) {
            throw new IOException(first.getMessage(), first);
        }
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        check();
        try {
            out.write(bytes, offset, length);
        } catch (IOException e) {
            throw failed(e);
        }
    }

    @Override
    public void flush() throws IOException {
        check();
        try {
            out.flush();
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private IOException failed(IOException cause) {
        IOException first = isPipe.getAsBoolean()
                ? new ClosedPipeException(cause)
                : new IOException("cannot write the output: " + cause.getMessage(), cause);
        failure = first;
        return first;
    }
}
