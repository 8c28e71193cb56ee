package io.millrace.it.faults.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.admin.Verification;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Testbed;
import io.millrace.it.faults.testbed.Waits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs {@code verify --deep} until all replicas are equal. Flipped bits are repaired once found, but replicas never differ. */
public record EqualReplicas() implements Check {
    @Override
    public String verify(Round round) {
        List<Verification.Shard> shards = Waits.eventually("equal replicas")
                .pollInterval(Duration.ofSeconds(1))
                .until(
                        () -> compare(round.testbed()),
                        all -> !all.isEmpty()
                                && all.stream().allMatch(shard -> shard.agreement() == Verification.Agreement.EQUAL));
        return shards.stream().mapToLong(Verification.Shard::records).sum() + " records in " + shards.size()
                + " shards";
    }

    private static List<Verification.Shard> compare(Testbed testbed) {
        List<Verification.Shard> shards = new ArrayList<>();
        testbed.client().admin().verifyReplicas(new Verification.Request("", true, 0), shards::add);
        shards.stream()
                .filter(shard -> shard.agreement() != Verification.Agreement.EQUAL)
                .forEach(shard -> testbed.journal().note("verify --deep: " + shard));
        assertThat(shards).noneMatch(shard -> shard.agreement() == Verification.Agreement.DIFFERENT);
        return shards;
    }
}
