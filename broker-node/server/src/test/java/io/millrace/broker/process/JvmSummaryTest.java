package io.millrace.broker.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.config.ThisJvm;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class JvmSummaryTest {
    private static UnaryOperator<String> flags(Map<String, String> values) {
        return name -> values.getOrDefault(name, "");
    }

    @Test
    void namesTheCompiler() {
        assertThat(JvmSummary.compiler(flags(Map.of("TieredStopAtLevel", "4")))).isEqualTo("optimizing (C2)");
        assertThat(JvmSummary.compiler(flags(Map.of("TieredStopAtLevel", "1")))).isEqualTo("C1 only");
        assertThat(JvmSummary.compiler(flags(Map.of("TieredStopAtLevel", "4", "UseCompiler", "false"))))
                .isEqualTo("none (interpreter only)");
    }

    @Test
    void namesTheCollector() {
        assertThat(JvmSummary.collector(flags(Map.of("UseG1GC", "false", "UseParallelGC", "true"))))
                .isEqualTo("Parallel");
    }

    @Test
    void readsTheFlagsOfThisJvm() {
        assertThat(JvmSummary.collector(ThisJvm::flag)).isNotEqualTo("unknown");
        assertThat(JvmSummary.compiler(ThisJvm::flag)).isNotEqualTo("unknown");
    }

    @Test
    void toleratesAJvmWithoutTheFlags() {
        UnaryOperator<String> missing = name -> ThisJvm.flag("Missing" + name);
        assertThat(JvmSummary.collector(missing)).isEqualTo("unknown");
        assertThat(JvmSummary.compiler(missing)).isEqualTo("unknown");
    }
}
