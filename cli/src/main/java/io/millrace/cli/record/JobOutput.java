package io.millrace.cli.record;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;

/**
 * Forwards the output of a command byte for byte, in whole lines. For one command and one thread. Whole lines keep the
 * output of concurrent commands from mixing within a line. Forwarding ends with the command, even if a background
 * process that the command started keeps the pipe open.
 */
final class JobOutput {
    /** The maximum length of a line; a longer one is forwarded in parts. */
    private static final int LONGEST_LINE = 1 << 20;

    private static final int LONGEST_REASON = 4_000;
    private static final long PAUSE_MILLIS = 10;

    private final PrintStream out;
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private String lastLine = "";

    JobOutput(PrintStream out) {
        this.out = out;
    }

    /** Forwards the output. Returns once the command has ended and all its output is forwarded. */
    void pass(Process process) throws IOException, InterruptedException {
        InputStream printed = process.getInputStream();
        byte[] chunk = new byte[64 << 10];
        while (true) {
            // Check for the end before the available output, so that no output is lost.
            boolean hasEnded = !process.isAlive();
            int available = printed.available();
            if (available > 0) {
                take(chunk, printed.read(chunk, 0, Math.min(chunk.length, available)));
            } else if (hasEnded) {
                break;
            } else {
                var _ = process.waitFor(PAUSE_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
        if (line.size() > 0) {
            take(new byte[] {'\n'}, 1);
        }
    }

    private void take(byte[] chunk, int length) {
        int start = 0;
        for (int at = 0; at < length; at++) {
            if (chunk[at] == '\n') {
                line.write(chunk, start, at + 1 - start);
                start = at + 1;
                print();
            }
        }
        line.write(chunk, start, Math.max(0, length - start));
        if (line.size() >= LONGEST_LINE) {
            print();
        }
    }

    private void print() {
        byte[] bytes = line.toByteArray();
        line.reset();
        out.write(bytes, 0, bytes.length);
        String text = new String(bytes, 0, Math.min(bytes.length, LONGEST_REASON), StandardCharsets.UTF_8).strip();
        lastLine = text.isEmpty() ? lastLine : text;
    }

    /**
     * Returns the last line that was not blank, as the reason why a command has failed. The line is truncated to the
     * maximum length of a reason; it is empty if there was none.
     */
    String lastLine() {
        return lastLine;
    }
}
