package io.millrace.member;

import com.google.protobuf.ByteString;
import io.millrace.error.Fault;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a member. Immutable.
 *
 * @param member the member id
 * @param ended why the membership has ended permanently; {@code null}: the client is a member, or is joining
 */
public record GroupMemberStatus(
        ByteString member,
        List<AssignedPartition> partitions,
        @Nullable Fault ended) {}
