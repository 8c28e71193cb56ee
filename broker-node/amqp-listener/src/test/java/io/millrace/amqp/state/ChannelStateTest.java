package io.millrace.amqp.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.amqp.state.Confirms.Confirm;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod.Publish;
import io.millrace.amqp.wire.Properties;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What a channel remembers. */
final class ChannelStateTest {

    private static final Publish PUBLISH = new Publish("", "q", false, false);

    @Test
    void aContentIsCompleteWithItsLastByte() {
        ContentAssembly assembly = new ContentAssembly(UnpooledByteBufAllocator.DEFAULT);
        assembly.begin(PUBLISH);
        assertThat(assembly.isComplete()).isFalse();
        assembly.header(3, Properties.none(), 10);
        assembly.body(Unpooled.wrappedBuffer(new byte[] {1, 2}));
        assertThat(assembly.isComplete()).isFalse();
        assembly.body(Unpooled.wrappedBuffer(new byte[] {3}));
        assertThat(assembly.isComplete()).isTrue();
        assertThat(assembly.takeBody()).containsExactly(1, 2, 3);
        assembly.drop();
        assertThat(assembly.isBegun()).isFalse();

        assembly.begin(PUBLISH);
        assembly.header(0, Properties.none(), 10);
        assertThat(assembly.isComplete()).isTrue();
        assertThat(assembly.takeBody()).isEmpty();
    }

    @Test
    void aContentHasTheSizeOfItsHeader() {
        ContentAssembly assembly = new ContentAssembly(UnpooledByteBufAllocator.DEFAULT);
        assertThatThrownBy(() -> assembly.header(1, Properties.none(), 10))
                .hasMessageContaining("without a preceding basic.publish");
        assertThatThrownBy(() -> assembly.body(Unpooled.wrappedBuffer(new byte[1])))
                .isInstanceOf(AmqpException.class);
        assembly.begin(PUBLISH);
        assertThatThrownBy(() -> assembly.header(1L << 60, Properties.none(), 10))
                .hasMessage(
                        "message size 1152921504606846976 is larger than configured max size 10 (amqp.max-message-bytes)");
        assembly.begin(PUBLISH);
        assertThatThrownBy(() -> assembly.header(-1, Properties.none(), 10)).isInstanceOf(AmqpException.class);
        assembly.begin(PUBLISH);
        assembly.header(1, Properties.none(), 10);
        assertThatThrownBy(() -> assembly.body(Unpooled.wrappedBuffer(new byte[2])))
                .isInstanceOf(AmqpException.class);
    }

    @Test
    void tagsAreAckedAloneOrUpToOne() {
        UnackedTags<String> tags = new UnackedTags<>();
        assertThat(tags.add("a")).isEqualTo(1);
        assertThat(tags.skip()).isEqualTo(2);
        assertThat(tags.add("b")).isEqualTo(3);
        assertThat(tags.add("c")).isEqualTo(4);
        assertThat(tags.add("d")).isEqualTo(5);
        assertThat(tags.take(4, false)).containsExactly("c");
        assertThat(tags.take(3, true)).containsExactly("a", "b");
        for (long unknown : new long[] {4, 2, 9, 0, -1}) {
            assertThatThrownBy(() -> tags.take(unknown, false)).hasMessageContaining("unknown delivery tag");
        }
        assertThatThrownBy(() -> tags.take(9, true)).hasMessage("unknown delivery tag 9");
        assertThat(tags.take(0, true)).containsExactly("d");
    }

    @Test
    void tagsOfATransactionReturnToTheirPlaces() {
        UnackedTags<String> tags = new UnackedTags<>();
        List.of("a", "b", "c", "d").forEach(tags::add);
        var second = tags.takeTagged(2, false);
        var others = tags.takeTagged(3, true);
        assertThat(others).containsExactly(Map.entry(1L, "a"), Map.entry(3L, "c"));
        assertThatThrownBy(() -> tags.take(1, false)).hasMessageContaining("unknown delivery tag");
        tags.restore(others);
        tags.restore(second);
        assertThat(tags.takeAll()).containsExactly("a", "b", "c", "d");
    }

    @Test
    void confirmsComeOnceAndJoin() {
        Confirms confirms = new Confirms();
        for (int i = 1; i <= 6; i++) {
            assertThat(confirms.next()).isEqualTo(i);
        }
        confirms.done(1, true);
        confirms.done(2, true);
        confirms.done(4, true);
        assertThat(confirms.take()).containsExactly(new Confirm(2, true, true), new Confirm(4, false, true));
        assertThat(confirms.take()).isEmpty();
        confirms.done(3, false);
        confirms.done(5, true);
        assertThat(confirms.take()).containsExactly(new Confirm(3, false, false), new Confirm(5, false, true));
        confirms.done(6, true);
        assertThat(confirms.take()).containsExactly(new Confirm(6, false, true));
    }

    @Test
    void eachMessageGetsItsOwnResultWhateverTheOrder() {
        for (long seed = 0; seed < 300; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            Confirms confirms = new Confirms();
            List<Long> open = new ArrayList<>();
            LongStream.range(0, 40).forEach(any -> open.add(confirms.next()));
            Map<Long, Boolean> results = new HashMap<>();
            Map<Long, Boolean> told = new HashMap<>();
            while (!open.isEmpty()) {
                long number = open.remove(random.nextInt(4) > 0 ? 0 : random.nextInt(open.size()));
                boolean isStored = random.nextInt(8) > 0;
                results.put(number, isStored);
                confirms.done(number, isStored);
                if (open.isEmpty() || random.nextInt(4) == 0) {
                    confirms.take().forEach(confirm -> receive(confirm, told));
                    assertThat(told).as("seed %d", seed).isEqualTo(results);
                }
            }
        }
    }

    /** Notes a confirm as a client does. */
    private static void receive(Confirm confirm, Map<Long, Boolean> told) {
        assertThat(told.put(confirm.number(), confirm.isStored())).isNull();
        if (confirm.multiple()) {
            LongStream.range(1, confirm.number()).forEach(earlier -> told.putIfAbsent(earlier, confirm.isStored()));
        }
    }

    @Test
    void tasksWaitForWhatIsOutstanding() {
        Outstanding outstanding = new Outstanding();
        List<String> done = new ArrayList<>();
        outstanding.whenNone(() -> done.add("at once"));
        outstanding.add(2);
        outstanding.whenNone(() -> done.add("later"));
        outstanding.done(1);
        assertThat(done).containsExactly("at once");
        outstanding.done(1);
        assertThat(done).containsExactly("at once", "later");
    }
}
