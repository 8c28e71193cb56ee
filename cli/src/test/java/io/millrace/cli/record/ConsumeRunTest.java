package io.millrace.cli.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.FakeTerminal;
import io.millrace.cli.command.Terminal;
import io.millrace.cli.output.RecordFormat;
import io.millrace.cli.source.RecordSource;
import io.millrace.client.ConsumerRecord;
import io.millrace.output.StandardOutput;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConsumeRunTest {

    private final FakeTerminal fake = new FakeTerminal();
    private final ListSource source = new ListSource();

    /** Hands out what was put in, one answer a poll. */
    private static final class ListSource implements RecordSource {
        private final Deque<List<ConsumerRecord>> answers = new ArrayDeque<>();
        private Runnable onPoll = () -> {};
        private boolean hasReadAhead;
        private int finishes;

        @Override
        public List<ConsumerRecord> poll(Duration timeout) {
            onPoll.run();
            return answers.remove();
        }

        @Override
        public boolean isAtEnd() {
            return answers.isEmpty();
        }

        @Override
        public boolean hasPending() {
            return hasReadAhead && !answers.isEmpty();
        }

        @Override
        public void finish() {
            finishes++;
        }
    }

    private static ConsumerRecord record(int partition, long offset) {
        byte[] value = (partition + "/" + offset).getBytes(StandardCharsets.UTF_8);
        return new ConsumerRecord("t", partition, offset, 0, null, value, List.of(), 0);
    }

    private ConsumeRun run(Terminal terminal, long max) {
        return new ConsumeRun(terminal, source, RecordFormat.value(), max);
    }

    @Test
    void printsUpToTheEndAndThenStoresThePosition() {
        source.answers.add(List.of(record(0, 0), record(1, 0), record(0, 1)));
        source.answers.add(List.of());
        source.answers.add(List.of(record(1, 1)));
        ConsumeRun run = run(fake.plain(), Long.MAX_VALUE);
        assertThat(run.run()).isEqualTo(ConsumeRun.Outcome.DONE);
        assertThat(fake.out()).isEqualTo("0/0\n1/0\n0/1\n1/1\n");
        assertThat(source.finishes).isOne();
        assertThat(run.summary("t", "g")).startsWith("4 records of t in").endsWith("committed for group g");
    }

    @Test
    void endsAtOnceWhereThereIsNothing() {
        assertThat(run(fake.plain(), Long.MAX_VALUE).run()).isEqualTo(ConsumeRun.Outcome.DONE);
        assertThat(fake.out()).isEmpty();
    }

    @Test
    void stopsAfterTheMaximum() {
        source.answers.add(List.of(record(0, 0), record(0, 1), record(0, 2)));
        source.answers.add(List.of(record(0, 3)));
        assertThat(run(fake.plain(), 2).run()).isEqualTo(ConsumeRun.Outcome.DONE);
        assertThat(fake.out()).isEqualTo("0/0\n0/1\n");
    }

    @Test
    void commitsNothingThatTheReaderMayNotHaveSeen() {
        source.answers.add(List.of(record(0, 0)));
        OutputStream gone = new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                throw new IOException("Broken pipe");
            }
        };
        Terminal broken = fake.writingTo(new StandardOutput(gone, () -> true));
        ConsumeRun run = run(broken, Long.MAX_VALUE);
        assertThat(run.run()).isEqualTo(ConsumeRun.Outcome.OUTPUT_ENDED);
        assertThat(source.finishes).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void printsAndCommitsWhatWasReadWhenItIsInterrupted(boolean hasReadAhead) {
        source.answers.add(List.of(record(0, 0)));
        source.answers.add(List.of(record(0, 1)));
        source.hasReadAhead = hasReadAhead;
        ConsumeRun run = run(fake.plain(), Long.MAX_VALUE);
        source.onPoll = run::stop;
        assertThat(run.runAndTell("t", "g")).isEqualTo(ConsumeRun.Outcome.INTERRUPTED);
        assertThat(fake.err())
                .startsWith(hasReadAhead ? "2 records of t in" : "1 record of t in")
                .endsWith("committed for group g\n");
        assertThat(fake.out()).isEqualTo(hasReadAhead ? "0/0\n0/1\n" : "0/0\n");
        assertThat(source.finishes).isOne();
    }
}
