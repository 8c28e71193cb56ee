package io.millrace.schemas.state;

import static io.millrace.schemas.state.RegistryLog.avro;
import static io.millrace.schemas.state.RegistryLog.fixed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.schemas.format.SchemaType;
import io.millrace.testing.Nightly;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RegistryChangesTest {
    private final RegistryLog log = new RegistryLog();

    private static void assertRefused(int code, String fragment, Runnable change) {
        assertThatThrownBy(change::run)
                .isInstanceOfSatisfying(
                        RegistryException.class,
                        e -> assertThat(e.error().code()).isEqualTo(code))
                .hasMessageContaining(fragment);
    }

    private static SchemaSource withField(String type) {
        return avro("{'type':'record','name':'R','fields':["
                + (type.isEmpty() ? "" : "{'name':'amount','type':'" + type + "','default':0}") + "]}");
    }

    private void appendForeign(String subject, int id, String fields) {
        log.append(
                "{'subject':'" + subject + "','version':1,'magic':0,'keytype':'SCHEMA'}",
                "{'id':" + id + "," + fields + "}");
    }

    @ParameterizedTest
    @CsvSource({
        "NONE,true,true,true",
        "BACKWARD,true,false,true",
        "FORWARD,false,true,true",
        "FULL,false,false,true",
        "BACKWARD_TRANSITIVE,true,false,false",
        "FORWARD_TRANSITIVE,false,true,false",
        "FULL_TRANSITIVE,false,false,false"
    })
    void aLevelSelectsDirectionsAndVersions(
            Compatibility level, boolean widens, boolean narrows, boolean checksOnlyTheLatest) {
        log.change(changes -> changes.configure("s", level, null));
        log.register("s", withField("long"));
        assertThat(List.of(accepts("double"), accepts("int"))).containsExactly(widens, narrows);
        log.register("s", withField(""));
        assertThat(List.of(accepts("double"), accepts("int")))
                .containsExactly(widens || checksOnlyTheLatest, narrows || checksOnlyTheLatest);
    }

    private boolean accepts(String type) {
        return log.resolver()
                .incompatibilities(log.resolver().prepare(withField(type), false), "s")
                .isEmpty();
    }

    @Test
    void anEarlierVersionCanBeRegisteredAgainAlthoughItCannotReadTheLatest() {
        SchemaVersion first = log.register("s", withField("int"));
        log.register("s", withField("long"));
        assertThat(accepts("int")).isTrue();
        assertThat(log.register("s", withField("int"))).isEqualTo(first);
    }

    @Test
    void aCarriageReturnEndsAComment() {
        var source = new SchemaSource(SchemaType.PROTOBUF, "// Orders\rmessage M {}\r\n", List.of());
        assertThat(source.cleaned().text()).isEqualTo("// Orders\nmessage M {}\n");
    }

    @Test
    void recordsHaveTheKeysOfOtherRegistries() {
        log.register("s", avro("'int'"));
        log.change(changes -> changes.configure(null, Compatibility.FULL, null));
        log.change(changes -> changes.deleteSubject("s", false));
        assertThat(log.records)
                .map(record -> record.key()
                        .concat(Objects.requireNonNull(record.value()))
                        .toStringUtf8()
                        .replace('"', '\''))
                .containsExactly(
                        "{'keytype':'NOOP','subject':'__millrace_highest_id','magic':0}{'epoch':0,'id':1}",
                        "{'keytype':'SCHEMA','subject':'s','version':1,'magic':1}{'deleted':false,'id':1,'schema':'\\'int\\'','subject':'s','version':1}",
                        "{'keytype':'CONFIG','subject':null,'magic':0}{'compatibilityLevel':'FULL'}",
                        "{'keytype':'DELETE_SUBJECT','subject':'s','magic':0}{'subject':'s','version':1}");
    }

    @Test
    void anAdoptedVersionKeepsItsFieldsAndDoesNotReturnAfterItsDeletion() {
        appendForeign("s", 41, "'guid':'g','schema':'{ \\'type\\': \\'int\\' }'");
        SchemaVersion adopted = log.register("s", avro("'int'"));
        assertThat(adopted.id()).isEqualTo(41);
        log.change(changes -> changes.deleteVersion("s", 1, false));
        assertThat(log.state.unknownFields(adopted)).containsEntry("guid", "g");
        log.change(changes -> changes.deleteVersion("s", 1, true));
        log.compact(log.records.size());
        assertThat(log.state.all(true)).isEmpty();
        assertThat(log.register("s", fixed(1)).id()).isEqualTo(42);
    }

    @Test
    void anAdoptionListsWhatIsNotSupported() {
        appendForeign(":.eu:a", 1, "'schema':'\\'string\\''");
        appendForeign("xml", 9, "'schema':'<a/>','schemaType':'XML'");
        appendForeign("a", 1, "'schema':'\\'int\\'','ruleSet':{}");
        appendForeign("b", 1, "'schema':'\\'long\\''");
        appendForeign("c", 2, "'schema':'{'");
        log.append("{'keytype':'CONFIG','subject':'d'}", "{'alias':'a'}");
        assertThat(String.join("\n", new AdoptionCheck(log.resolver()).problems()))
                .hasLineCount(6)
                .containsSubsequence(
                        "context", "offset 1", "schemaType", "rule set", "another schema", "Invalid schema", "'alias'");
        assertThat(log.register("e", fixed(1)).id()).isEqualTo(10);
    }

    @Test
    void lostIdsAreSkippedOnceEvenIfOtherChangesComeFirst() {
        log.register("a", fixed(1));
        log.epoch++;
        log.change(changes -> changes.deleteSubject("a", false));
        log.change(changes -> changes.deleteSubject("a", true));
        log.change(changes -> changes.setMode("b", Mode.IMPORT, false));
        log.register("b", fixed(2), 2, 1);
        assertThat(log.register("c", fixed(3)).id()).isEqualTo(100_003);
        assertThat(log.register("d", fixed(4)).id()).isEqualTo(100_004);
    }

    @Test
    void anImportCannotOverwriteOrOverflow() {
        assertRefused(42205, "IMPORT", () -> log.register("a", fixed(1), 7, 3));
        log.change(changes -> changes.setMode(null, Mode.IMPORT, false));
        assertThat(log.register("a", fixed(1), 7, 3)).isEqualTo(log.register("a", fixed(1), 7, 3));
        assertRefused(42205, "'id'", () -> log.register("a", fixed(2)));
        assertRefused(42205, "another schema", () -> log.register("b", fixed(2), 7, 1));
        assertRefused(42205, "has ID 7", () -> log.register("a", fixed(2), 8, 3));
        SchemaVersion last = log.register("a", fixed(2), Integer.MAX_VALUE, Integer.MAX_VALUE);
        assertThat(log.state.withId(Integer.MAX_VALUE)).containsExactly(last);
        log.change(changes -> changes.setMode(null, null, false));
        assertRefused(42205, "next version", () -> log.register("a", fixed(3)));
        assertRefused(42205, "next ID", () -> log.register("b", fixed(3)));
    }

    @Test
    void onlyTheOverridingModeAppliesToASubjectWithItsOwn() {
        log.change(changes -> changes.setMode("a", Mode.READWRITE, false));
        log.change(changes -> changes.setMode(null, Mode.READONLY, false));
        log.register("a", fixed(1));
        assertRefused(42205, "READONLY", () -> log.register("b", fixed(1)));
        log.change(changes -> changes.setMode(null, Mode.READONLY_OVERRIDE, false));
        assertRefused(42205, "READONLY", () -> log.change(changes -> changes.deleteSubject("a", false)));
    }

    @Test
    void aReferenceOutlivesEverySchemaThatNeedsIt() {
        log.register("part", fixed(1));
        SchemaSource whole = avro("['null','F1']", new SchemaReference("F1", "part", 1));
        log.register("whole", whole);
        assertRefused(42206, "[2]", () -> log.change(changes -> changes.deleteVersion("part", 1, false)));
        log.change(changes -> changes.deleteSubject("whole", false));
        log.change(changes -> changes.deleteSubject("part", false));
        assertRefused(42201, "is deleted", () -> log.register("other", whole));
        assertRefused(42206, "permanently", () -> log.change(changes -> changes.deleteSubject("part", true)));
    }

    @Test
    void indirectReferencesAreLimited() {
        StateBuilder chain = RegistryState.EMPTY.toBuilder();
        for (int i = 0; i <= 1_000; i++) {
            SchemaSource source = i == 0 ? fixed(1) : fixed(i + 1, new SchemaReference("F" + i, "s" + (i - 1), 1));
            SchemaVersion version = new SchemaVersion("s" + i, 1, i + 1, source, false);
            chain.apply(i, RecordKey.of(version).with(version.toJson()));
        }
        log.state = chain.build();
        log.register("top", fixed(2_000, new SchemaReference("F1000", "s999", 1)));
        assertRefused(
                42201,
                "more than 1000",
                () -> log.register("top", fixed(2_000, new SchemaReference("F1001", "s1000", 1))));
    }

    @Test
    void aRegistrationDoesNotParseAllEarlierVersionsAgain() {
        log.change(changes -> changes.configure(null, Compatibility.NONE, null));
        for (int size = 1; size <= 50; size++) {
            log.parses = 0;
            log.register("s", fixed(size));
            assertThat(log.parses).isLessThanOrEqualTo(3);
        }
    }

    @Test
    void theSettingNormalizeOfAnotherRegistryApplies() {
        log.append("{'keytype':'CONFIG','subject':null,'magic':0}", "{'compatibilityLevel':'NONE','normalize':true}");
        log.change(changes -> changes.configure("exact", null, false));
        assertThat(new AdoptionCheck(log.resolver()).problems()).isEmpty();
        for (String subject : List.of("s", "exact")) {
            log.register(subject, avro("{'type':'int','b':1,'a':1}"));
            log.register(subject, avro("{'type':'int','a':1,'b':1}"));
        }
        assertThat(log.state.history("s", false)).hasSize(1);
        assertThat(log.state.history("exact", false)).hasSize(2);
    }

    @Test
    void aFullRegistryAcceptsKnownSchemasAndDeletions() {
        SchemaVersion first = log.register("a", fixed(1));
        log.maxHeapBytes = log.state.heapBytes();
        assertRefused(42205, "heap", () -> log.register("b", fixed(2)));
        assertRefused(42205, "heap", () -> log.change(changes -> changes.configure("b", Compatibility.NONE, null)));
        assertThat(log.register("a", fixed(1))).isEqualTo(first);
        log.change(changes -> changes.deleteSubject("a", false));
        log.change(changes -> changes.deleteSubject("a", true));
        assertThat(log.register("b", fixed(2)).id()).isEqualTo(2);
    }

    @Nightly
    @ParameterizedTest
    @CsvSource({"100000,1", "64,1048576"})
    void theNumberAndTheSizeOfVersionsAreLimited(int count, int bytes) {
        StateBuilder builder = RegistryState.EMPTY.toBuilder();
        for (int id = 1; id <= count; id++) {
            builder.apply(id, RecordKey.of("s", id).with(Map.of("id", id, "schema", " ".repeat(bytes))));
        }
        log.state = builder.build();
        assertRefused(42205, "100000 versions and settings, and to 64 MiB", () -> log.register("a", fixed(1)));
    }
}
