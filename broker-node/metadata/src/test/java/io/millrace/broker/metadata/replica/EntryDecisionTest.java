package io.millrace.broker.metadata.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.millrace.broker.metadata.image.BrokerTransitions;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.CommandList;
import io.millrace.internal.v1.CreateTopicIntent;
import io.millrace.internal.v1.DeleteTopicIntent;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.RaiseFormats;
import io.millrace.internal.v1.SetBrokerState;
import io.millrace.internal.v1.TakeProducerIds;
import io.millrace.replication.Leadership;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.storage.LogPosition;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.testing.ManualTime;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Entries that a faulty or newer broker sends: the leader refuses them, and a log that holds one already is applied to its end. */
final class EntryDecisionTest {
    private static final ClusterImage FORMED = ((Outcome.Changed) BrokerTransitions.form(
                    ClusterImage.EMPTY,
                    new UUID(1, 2),
                    List.of(
                            new ShardEntry(0, ShardEntry.Kind.METADATA, List.of(1)),
                            new ShardEntry(1, ShardEntry.Kind.DATA, List.of(1)))))
            .image();

    @TempDir
    Path directory;

    /** One entry for each command, with a value in each field at any depth. */
    private static List<MetadataEntry> fullEntries() {
        List<MetadataEntry> all = new ArrayList<>();
        for (FieldDescriptor command :
                MetadataEntry.getDescriptor().getOneofs().get(0).getFields()) {
            MetadataEntry.Builder entry =
                    MetadataEntry.newBuilder().setFormat(1).setTimeMicros(5);
            all.add(entry.setField(command, full(entry.newBuilderForField(command)))
                    .build());
        }
        return all;
    }

    private static Message full(Message.Builder message) {
        Descriptor type = message.getDescriptorForType();
        for (FieldDescriptor field : type.getFields()) {
            Object value = switch (field.getJavaType()) {
                case INT -> 1;
                case LONG -> 1L;
                case BOOLEAN -> true;
                case STRING -> "x";
                case BYTE_STRING -> ByteString.copyFrom(new byte[16]);
                case ENUM -> field.getEnumType().getValues().get(1);
                case MESSAGE ->
                    field.getMessageType().equals(MetadataEntry.getDescriptor())
                            ? MetadataEntry.newBuilder()
                                    .setTakeProducerIds(takeIds())
                                    .build()
                            : full(message.newBuilderForField(field));
                default -> throw new AssertionError(field);
            };
            if (field.isRepeated()) {
                message.addRepeatedField(field, value);
            } else {
                message.setField(field, value);
            }
        }
        return message.build();
    }

    /** The message with an unknown field, and then each message within it with one. */
    private static void withUnknownField(Message message, UnaryOperator<Message> wrap, List<Message> found) {
        UnknownFieldSet unknown = UnknownFieldSet.newBuilder()
                .addField(9_999, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
        found.add(wrap.apply(message.toBuilder().setUnknownFields(unknown).build()));
        message.getAllFields().forEach((field, value) -> {
            if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE && !field.isMapField()) {
                Message inner = (Message) (field.isRepeated() ? ((List<?>) value).get(0) : value);
                withUnknownField(
                        inner,
                        changed -> wrap.apply(message.toBuilder()
                                .setField(field, field.isRepeated() ? List.of(changed) : changed)
                                .build()),
                        found);
            }
        });
    }

    @Test
    void anUnknownFieldAtAnyDepthIsRefused() {
        List<Message> unknown = new ArrayList<>();
        fullEntries().forEach(entry -> {
            assertThat(EntryCheck.misunderstood(entry)).isNull();
            withUnknownField(entry, changed -> changed, unknown);
        });
        assertThat(unknown).hasSizeGreaterThan(28).allSatisfy(message -> {
            MetadataEntry entry = (MetadataEntry) message;
            assertThat(EntryDecision.fault(FORMED, entry)).isNotNull();
            assertThat(EntryDecision.decide(FORMED, entry.toByteArray()).outcomes())
                    .hasOnlyElementsOfType(Outcome.Refused.class);
        });
    }

    private static List<MetadataEntry> invalidEntries() {
        MetadataEntry.Builder entry = MetadataEntry.newBuilder().setFormat(1);
        return List.of(
                entry.build(),
                entry.clone().setFormat(2).setTakeProducerIds(takeIds()).build(),
                entry.clone()
                        .setDeleteTopic(DeleteTopicIntent.newBuilder().setTopicId(ByteString.copyFromUtf8("short")))
                        .build(),
                entry.clone()
                        .setCreateTopic(CreateTopicIntent.newBuilder()
                                .setName("letters")
                                .setTopicId(ByteString.copyFrom(new byte[16]))
                                .setPartitions(1)
                                .setReplication(1)
                                .setPlacementValue(77))
                        .build(),
                entry.clone()
                        .setSetBrokerState(
                                SetBrokerState.newBuilder().setBroker(1).setStateValue(77))
                        .build(),
                entry.clone().setList(CommandList.getDefaultInstance()).build(),
                entry.clone()
                        .setList(CommandList.newBuilder()
                                .addCommands(MetadataEntry.newBuilder().setTakeProducerIds(takeIds()))
                                .addCommands(MetadataEntry.getDefaultInstance()))
                        .build());
    }

    private static TakeProducerIds takeIds() {
        return TakeProducerIds.newBuilder().setCount(1).build();
    }

    @Test
    void theLeaderProposesNoFormatThatItDoesNotKnowAndNoTopicWithoutBounds() {
        MetadataEntry.Builder entry = MetadataEntry.newBuilder().setFormat(1);
        assertThat(EntryDecision.fault(
                        FORMED,
                        entry.setRaiseFormats(RaiseFormats.newBuilder().setFormats(Formats.NEWEST + 1))
                                .build()))
                .isNotNull();
        assertThat(EntryDecision.fault(
                        FORMED,
                        entry.setCreateTopic(CreateTopicIntent.newBuilder()
                                        .setName("letters")
                                        .setTopicId(ByteString.copyFrom(new byte[16]))
                                        .setPartitions(Integer.MAX_VALUE)
                                        .setReplication(1))
                                .build()))
                .isNotNull();
    }

    /** After an upgrade was finalised, what is not understood is real: to skip it would make the replicas differ. */
    @Test
    void aClusterOfNewerFormatsStopsABrokerThatDoesNotKnowThem() {
        ClusterImage newer = ((Outcome.Changed) FORMED.raiseFormats(Formats.NEWEST + 1)).image();
        byte[] unknown = MetadataEntry.newBuilder().setFormat(1).build().toByteArray();
        assertThatIllegalStateException()
                .isThrownBy(() -> EntryDecision.decide(newer, unknown))
                .withMessageContaining("Upgrade the broker");
    }

    @Test
    void theReplicaRefusesEachAndServesTheNextChange() {
        MemoryPartitionIndex index = new MemoryPartitionIndex();
        MetadataMachine machine = machine(index);
        ManualTime time = new ManualTime();
        try (ShardLog log = ShardLogs.open(
                        directory,
                        LogConfig.DEFAULT.withSizes(1 << 20, 64 << 10, 256 << 10),
                        DiskFiles.buffered(),
                        (what, cause) -> {
                            throw new AssertionError(what, cause);
                        },
                        index.applied().logEnd());
                MetadataReplica replica = new MetadataReplica(
                        LocalReplicatedLog.open(log, machine, 1, LocalReplicatedLog.Hook.NONE),
                        machine,
                        index,
                        Time.of(time, time),
                        Duration.ofSeconds(20))) {
            for (MetadataEntry invalid : invalidEntries()) {
                if (invalid.getFormat() == 1) { // the leader sets the format itself
                    assertThatExceptionOfType(FaultException.class)
                            .isThrownBy(() -> replica.change(invalid.toBuilder()))
                            .satisfies(e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.INVALID_REQUEST));
                }
            }
            assertThat(replica.change(MetadataEntry.newBuilder().setTakeProducerIds(takeIds()))
                            .producerIds())
                    .isZero();
        }
    }

    /** Such a log was written where a leader of an earlier release took the entry. */
    @Test
    void aLogThatHoldsInvalidEntriesIsAppliedToItsEnd() {
        MetadataMachine machine = machine(new MemoryPartitionIndex());
        long index = 0;
        for (MetadataEntry invalid : invalidEntries()) {
            assertThat(machine.apply(1, ++index, invalid.toByteArray(), null, LogPosition.START)
                            .outcomes())
                    .hasOnlyElementsOfType(Outcome.Refused.class);
        }
        assertThat(machine.apply(1, ++index, new byte[] {1, 2, 3}, null, LogPosition.START)
                        .outcomes())
                .hasOnlyElementsOfType(Outcome.Refused.class);
        byte[] valid = MetadataEntry.newBuilder()
                .setFormat(1)
                .setTakeProducerIds(takeIds())
                .build()
                .toByteArray();
        assertThat(machine.apply(1, ++index, valid, null, LogPosition.START).outcomes())
                .hasOnlyElementsOfType(Outcome.Changed.class);
        assertThat(machine.applied().raftIndex()).isEqualTo(index);
    }

    private static MetadataMachine machine(MemoryPartitionIndex index) {
        return new MetadataMachine(index, new MetadataMachine.Events() {
            @Override
            public void changed(ClusterImage image) {}

            @Override
            public void leadershipChanged(Leadership leadership) {}
        });
    }
}
