package io.millrace.cli.cluster;

import io.millrace.client.admin.Verification.Damage;
import io.millrace.client.admin.Verification.Shard;
import java.util.List;

/** The output of {@code verify} for scripts. */
public record VerifyReport(
        boolean equal,
        List<Shard> shards,
        List<Damage> damaged,
        List<Damage> repaired,
        long bytesRead,
        double seconds) {}
