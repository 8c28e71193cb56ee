package io.millrace.amqp.route;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class RoutingMemoryTest {
    private static void addTo(int bindings, String prefix, int argumentBytes) {
        ByteString arguments = ByteString.copyFrom(new byte[argumentBytes]);
        ExchangeEntry exchange = new ExchangeEntry("x", "topic", true, false, false, ByteString.EMPTY)
                .withBindings(IntStream.range(0, bindings)
                        .mapToObj(i -> new BindingEntry(BindingEntry.Target.queue("q"), prefix + i, arguments))
                        .collect(Collectors.toSet()));
        RoutingMemory.check(List.of(ExchangeSet.EMPTY.with(exchange)), 1);
    }

    @Test
    void theMaximumNumberOfOrdinaryBindingsFits() {
        assertThatCode(() -> addTo(50_000, "orders.europe.*.created.by-customer.", 0))
                .doesNotThrowAnyException();
    }

    @Test
    void fewerLongPatternsOrLargeArgumentsDoNot() {
        assertThatThrownBy(() -> addTo(5_000, "*.".repeat(120), 0)).hasMessageContaining("48 MiB");
        assertThatThrownBy(() -> addTo(200, "key", 16 << 10)).hasMessageContaining("48 MiB");
    }
}
