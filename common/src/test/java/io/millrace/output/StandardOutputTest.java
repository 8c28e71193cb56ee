package io.millrace.output;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class StandardOutputTest {
    private final ByteArrayOutputStream arrived = new ByteArrayOutputStream();
    private int room = 4;

    /** Takes no more than there is room for. */
    private final OutputStream disk = new OutputStream() {
        @Override
        public void write(int value) throws IOException {
            if (room == 0) {
                throw new IOException("No space left on device");
            }
            room--;
            arrived.write(value);
        }
    };

    @Test
    void remembersWhatPrintStreamKeepsToItself() {
        StandardOutput out = new StandardOutput(disk, () -> false);
        try (PrintStream printed = new PrintStream(out, true, StandardCharsets.UTF_8)) {
            printed.print("abc");
            assertThatCode(out::check).doesNotThrowAnyException();
            printed.print("def");
            assertThatThrownBy(out::check).hasMessage("cannot write the output: No space left on device");
            room = 100;
            printed.print("ghi");
        }
        assertThat(arrived.toString(StandardCharsets.UTF_8)).as("no gap").isEqualTo("abcd");
        assertThatThrownBy(out::check).isInstanceOf(IOException.class).isNotInstanceOf(ClosedPipeException.class);
    }

    @Test
    void tellsClosedPipeFromLostOutput() {
        StandardOutput out = new StandardOutput(disk, () -> true);
        assertThatThrownBy(() -> out.write("abcdef".getBytes(StandardCharsets.UTF_8)))
                .isInstanceOf(ClosedPipeException.class);
        assertThatThrownBy(out::check).isInstanceOf(ClosedPipeException.class);
    }
}
