package io.millrace.schemas.state;

import static io.millrace.schemas.state.RegistryLog.avro;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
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
        assertThat(log.register("added", avro("'long'")).id()).isEqualTo(100_008);
    }

    @Test
    void aSecondAdoptionDoesNotHideARestore() {
        log.change(changes -> changes.adopt(log.currentEpoch()));
        assertThat(RegistryState.EMPTY.reflects(log.records)).isFalse();
        log.epoch++;
        log.change(changes -> changes.adopt(log.currentEpoch()));
        assertThat(log.register("added", avro("'long'")).id()).isEqualTo(100_001);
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

    @ParameterizedTest
    @CsvSource({"7,2027", "900000000,2027", "7,2200"})
    void aSecondRestoreOfOneStateAvoidsTheIdsOfTheFirst(int highestId, int year) {
        log.change(changes -> changes.setMode("imported", Mode.IMPORT, false));
        log.register("imported", avro("'int'"), highestId, 1);
        RegistryState backup = log.state;
        log.epoch++;
        log.nowMillis = Instant.parse(year + "-03-01T09:00:00Z").toEpochMilli();
        int first = log.register("added", avro("'long'")).id();
        assertThat(first).isGreaterThan(highestId + 100_000);

        log.state = backup;
        log.nowMillis += 600_000;
        assertThat(log.register("added", avro("'string'")).id()).isEqualTo(first + 600);
    }
}
