package io.millrace.member;

import io.millrace.v1.StartPoint;
import java.util.List;

/**
 * The properties that a member sends to its group.
 *
 * @param instance a static name that survives restarts of the process; empty: none
 * @param sessionMillis the session timeout; 0: the broker's default
 * @param handoverMillis how long the member may keep a revoked partition; 0: no limit
 * @param isByLag whether partitions are assigned by their lag
 * @param leavesOnClose false: the partitions stay with the instance until its session times out
 */
public record MemberSettings(
        String group,
        List<String> topics,
        StartPoint start,
        String instance,
        String clientId,
        String rack,
        int sessionMillis,
        int handoverMillis,
        boolean isByLag,
        boolean leavesOnClose) {}
