package io.millrace.schemas.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compares random changes and compactions with a list of the expected versions. */
final class RegistryModelTest {
    private final RegistryLog log = new RegistryLog();
    private final List<SchemaVersion> expected = new ArrayList<>();
    private int highestId;

    @Seeds(20)
    @AlsoNightly
    void idsAndVersionsSurviveDeletionsAndCompaction(long seed) {
        Random random = new Random(seed);
        log.change(changes -> changes.configure(null, Compatibility.NONE, null));
        for (int step = 0; step < 150; step++) {
            String subject = "s" + random.nextInt(3);
            switch (random.nextInt(7)) {
                case 0, 1, 2 -> register(subject, RegistryLog.fixed(1 + random.nextInt(6)));
                case 3 -> deleteSubject(subject, random.nextBoolean());
                case 4, 5 -> deleteVersion(subject, 1 + random.nextInt(4), random.nextBoolean());
                default -> log.compact(random.nextInt(log.records.size() + 1));
            }
            assertThat(new HashSet<>(log.state.all(true).toList())).isEqualTo(new HashSet<>(expected));
            int id = random.nextInt(highestId + 1);
            assertThat(log.state.withId(id)).containsExactlyInAnyOrderElementsOf(where(one -> one.id() == id));
            assertThat(log.state.isRegistered(subject, id))
                    .isEqualTo(of(subject).anyMatch(one -> one.id() == id && !one.isDeleted()));
        }
    }

    @Seeds(5)
    void damagedRecordsAreSkippedAndDoNotPreventChanges(long seed) {
        var mutations = new io.millrace.schemas.format.Mutations(seed);
        log.register("a", RegistryLog.fixed(1));
        log.register("b", RegistryLog.fixed(2, new SchemaReference("F1", "a", 1)));
        log.change(changes -> changes.deleteSubject("b", false));
        for (int i = 0; i < 200; i++) {
            RegistryRecord original = log.records.get(i % 5);
            ByteString value = Objects.requireNonNull(original.value());
            log.records.add(
                    i % 2 == 0
                            ? new RegistryRecord(
                                    ByteString.copyFrom(
                                            mutations.mutate(original.key().toByteArray())),
                                    value)
                            : new RegistryRecord(
                                    original.key(), ByteString.copyFrom(mutations.mutate(value.toByteArray()))));
        }
        log.reload();
        assertThat(new AdoptionCheck(log.resolver()).problems()).isNotEmpty().hasSizeLessThanOrEqualTo(100);
        assertThat(log.register("another", RegistryLog.fixed(777)).id()).isGreaterThan(2);
    }

    private List<SchemaVersion> where(Predicate<SchemaVersion> condition) {
        return expected.stream().filter(condition).toList();
    }

    private Stream<SchemaVersion> of(String subject) {
        return expected.stream().filter(one -> one.subject().equals(subject));
    }

    private void register(String subject, SchemaSource source) {
        if (of(subject).noneMatch(one -> one.source().equals(source) && !one.isDeleted())) {
            List<SchemaVersion> same = where(one -> one.source().equals(source));
            int number = of(subject).mapToInt(SchemaVersion::version).max().orElse(0) + 1;
            expected.add(new SchemaVersion(
                    subject, number, same.isEmpty() ? ++highestId : same.get(0).id(), source, false));
        }
        assertThat(of(subject).filter(one -> one.source().equals(source) && !one.isDeleted()))
                .containsExactly(log.register(subject, source));
    }

    private void deleteSubject(String subject, boolean permanent) {
        delete(of(subject).toList(), permanent, () -> log.change(changes -> changes.deleteSubject(subject, permanent)));
    }

    private void deleteVersion(String subject, int number, boolean permanent) {
        delete(
                of(subject).filter(one -> one.version() == number).toList(),
                permanent,
                () -> log.change(changes -> changes.deleteVersion(subject, number, permanent)));
    }

    private void delete(List<SchemaVersion> versions, boolean permanent, Runnable deletion) {
        if (versions.isEmpty() || permanent != versions.stream().allMatch(SchemaVersion::isDeleted)) {
            assertThatThrownBy(deletion::run).isInstanceOf(RegistryException.class);
            return;
        }
        deletion.run();
        expected.removeAll(versions);
        if (!permanent) {
            versions.forEach(one -> expected.add(one.deleted()));
        }
    }
}
