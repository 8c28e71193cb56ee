package io.millrace.broker.queue.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.millrace.replication.state.queue.Due;
import io.millrace.replication.state.queue.QueueChange.Delayed;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.RecordFacts;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** However many records were published for later, each comes when it is due, and few are known at a time. */
class LaterWindowTest {
    private final LaterWindow window = new LaterWindow();

    /** What the shard has. */
    private final TreeMap<Due, QueueRecord> rows = new TreeMap<>();

    private static QueueRecord record(long offset, long dueMicros, long expiresMicros) {
        return QueueRecord.delayed(new Delayed(offset, dueMicros, new RecordFacts(null, 0, expiresMicros)), 1);
    }

    private List<QueueRecord> next(Due from) {
        return rows.tailMap(from).values().stream().limit(window.readSize()).toList();
    }

    @Seeds(50)
    @FullStage
    void eachComesInItsTurnWhateverComesWhileRowsAreRead(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int most = random.nextInt(1, 20_000);
        Set<QueueRecord> came = new HashSet<>();
        long now = 1;
        long offset = 0;
        while (offset < most || !rows.isEmpty()) {
            int more = (int) Math.min(most - offset, random.nextInt(3_000));
            List<QueueRecord> read = null;
            int readAt = random.nextInt(more + 1);
            for (int i = 0; i <= more; i++) {
                if (i == readAt && window.isShort()) {
                    read = next(window.beginRead());
                }
                if (i < more) {
                    QueueRecord one = record(offset++, now + 1 + random.nextInt(100_000), 0);
                    rows.put(one.due(), one);
                    window.add(one);
                }
            }
            window.limit(random.nextInt(10) == 0 ? random.nextInt(LaterWindow.MOST) : LaterWindow.MOST);
            if (read != null) {
                window.read(read);
            }
            if (random.nextInt(10) == 0) {
                window.forget();
            }
            assertThat(window.size()).isLessThanOrEqualTo(LaterWindow.MOST);
            now += random.nextInt(20_000);
            for (QueueRecord due = window.poll(now); due != null; due = window.poll(now)) {
                assertTrue(due.dueMicros() <= now);
                assertEquals(due, rows.remove(due.due()));
                assertTrue(came.add(due));
            }
        }
        assertThat(came).hasSize(most);
    }

    @Test
    void aRecordThatIsAddedDuringAReadDoesNotOvertakeTheRows() {
        window.beginRead();
        window.add(record(2, 20, 0));
        assertThat(window.poll(30)).isNull();
        assertThat(window.first()).isEqualTo(Due.FIRST);

        window.read(List.of(record(1, 10, 0)));
        assertThat(window.poll(30)).isEqualTo(record(1, 10, 0));
        assertThat(window.poll(30)).isEqualTo(record(2, 20, 0));
    }

    @Test
    void whatExpiresBeforeItIsDueIsLookedAtThen() {
        window.beginRead();
        window.read(List.of(record(1, 10, 5)));
        assertThat(window.poll(4)).isNull();
        assertThat(window.nextMicros()).isEqualTo(5);
        assertThat(window.poll(5)).isNotNull();
        assertThat(window.nextMicros()).isEqualTo(Long.MAX_VALUE);
    }
}
