package io.millrace.broker.group;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.internal.v1.CopyShareGroupRequest;
import io.millrace.internal.v1.CopyShareGroupResponse;
import io.millrace.internal.v1.GroupMembers;
import io.millrace.internal.v1.PeerServiceGrpc;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * Stores the share groups that a link copies, at any broker. The group's coordinator does the work, because it also decides
 * when members take a copy over. Thread safe; calls block for up to their deadline.
 */
public record ShareCopies(ClassicGroups classic) {
    void register() {
        classic.commands().router().handlers().registerNested(PeerServiceGrpc.getCopyShareGroupMethod(), this::handle);
    }

    /** As {@link ShareGroups#copy}. Creates the group if necessary. */
    public void copy(QualifiedName name, UUID topic, Map<Integer, Long> offsets, long deadlineNanos) {
        CopyShareGroupRequest request = CopyShareGroupRequest.newBuilder()
                .setName(name.key())
                .setTopicId(IdBytes.of(topic))
                .putAllStartOffsets(offsets)
                .build();
        Router router = classic.commands().router();
        var _ = router.call(
                CallTarget.home(name),
                CallPolicy.FAILOVER,
                PeerServiceGrpc.getCopyShareGroupMethod(),
                request,
                deadlineNanos);
    }

    private CopyShareGroupResponse handle(CopyShareGroupRequest request, long deadlineNanos) {
        QualifiedName name = QualifiedName.ofKey(request.getName());
        ClassicGroups.Opened known = classic.open(name, false, deadlineNanos);
        if (request.getStartOffsetsCount() > 0 && (known == null || !ShareGroups.isShare(known.members()))) {
            var _ = classic.link().suspended(name, deadlineNanos, () -> {
                makeShareGroup(name, deadlineNanos);
                return true;
            });
        }
        classic.shares()
                .copy(name, IdBytes.requested(request.getTopicId()), request.getStartOffsetsMap(), deadlineNanos);
        return CopyShareGroupResponse.getDefaultInstance();
    }

    private void makeShareGroup(QualifiedName name, long deadlineNanos) {
        if (!classic.clearUnusedPositions(name, deadlineNanos)) {
            throw ShareGroups.otherKind(name);
        }
        ClassicGroups.Opened group = Objects.requireNonNull(classic.open(name, true, deadlineNanos));
        ClassicLink.Members members = classic.link().members(classic.groups().get(name), deadlineNanos);
        if (ShareGroups.isShare(members)) {
            return;
        }
        if (members == null || !members.isIdle()) {
            throw ShareGroups.otherKind(name);
        }
        GroupMembers.Builder empty = GroupMembers.newBuilder().setProtocolType(ShareGroups.PROTOCOL);
        empty.getConsumerBuilder().setGroupEpoch(members.generation()).setTargetEpoch(members.generation());
        ByteBuffer bytes = ByteBuffer.wrap(empty.build().toByteArray());
        String resource = GroupName.resource(name);
        Waiting.await(
                        group.home().putMembers(group.id(), members.generation(), 0, bytes, deadlineNanos),
                        resource,
                        deadlineNanos,
                        classic.nanos())
                .orThrow(resource);
    }
}
