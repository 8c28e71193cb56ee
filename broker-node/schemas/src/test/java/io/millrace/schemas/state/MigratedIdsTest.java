package io.millrace.schemas.state;

import static io.millrace.schemas.state.RegistryLog.avro;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The IDs that follow those of another registry. */
final class MigratedIdsTest {
    private final RegistryLog log = new RegistryLog();

    @Test
    void idsAreSkippedAfterARestoreOfImportedSchemas() {
        log.change(changes -> changes.setMode("imported", Mode.IMPORT, false));
        log.register("imported", avro("'int'"), 7, 1);
        log.epoch++;
        assertThat(log.register("added", avro("'long'")).id()).isEqualTo(1_008);
    }

    @Test
    void aSecondAdoptionDoesNotHideARestore() {
        log.change(changes -> changes.adopt(log.currentEpoch()));
        assertThat(RegistryState.EMPTY.reflects(log.records)).isFalse();
        log.epoch++;
        log.change(changes -> changes.adopt(log.currentEpoch()));
        assertThat(log.register("added", avro("'long'")).id()).isEqualTo(1_001);
    }

    @ParameterizedTest
    @CsvSource({"ruleSet,{},8", "metadata,{},8", "ruleSet,null,7", "ts,1,7"})
    void aNewVersionDoesNotShareAnIdThatHasRulesOrMetadata(String field, String value, int id) {
        log.append(
                "{'keytype':'SCHEMA','subject':'adopted','version':1}",
                "{'id':7,'schema':'\\'int\\'','" + field + "':" + value + "}");
        assertThat(log.register("adopted", avro("'int'")).id()).isEqualTo(7);
        assertThat(log.register("added", avro("'int'")).id()).isEqualTo(id);

        log.change(changes -> changes.deleteSubject("adopted", false));
        assertThat(log.register("adopted", avro("'int'")).id()).isEqualTo(id);
    }
}
