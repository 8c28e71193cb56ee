package io.millrace.replication.state.command;

import io.millrace.internal.v1.ExecuteResponse;
import io.millrace.internal.v1.ShardCommand.CommandCase;
import io.millrace.protocol.UnknownFields;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.command.CommandType.Forwarding;
import io.millrace.replication.state.reassignment.Fences;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The table of shard commands. It encodes, decodes and applies each command by its {@link CommandType}. Pure.
 *
 * <p>A new command needs its messages in {@code entry.proto}, its records in {@link ShardCommand}, and its type in the
 * class of its family.
 */
public final class CommandTypes {
    static final List<CommandType<?, ?>> ALL = Stream.of(
                    PartitionCommands.TYPES,
                    GroupCommands.TYPES,
                    PositionCommands.TYPES,
                    WorkQueueCommands.TYPES,
                    TransactionTypes.TYPES,
                    ReassignmentCommands.TYPES,
                    TieringCommands.TYPES,
                    WriteModeCommands.TYPES,
                    SplitCommands.TYPES,
                    MirrorCommands.TYPES,
                    MaintenanceCommands.TYPES)
            .flatMap(List::stream)
            .toList();

    private static final Map<Class<?>, CommandType<?, ?>> BY_CLASS =
            ALL.stream().collect(Collectors.toUnmodifiableMap(CommandType::commandClass, type -> type));
    private static final Map<CommandCase, CommandType<?, ?>> BY_WIRE_CASE =
            ALL.stream().collect(Collectors.toUnmodifiableMap(CommandType::wireCase, type -> type));

    private CommandTypes() {}

    public static <R extends CommandResult> io.millrace.internal.v1.ShardCommand encode(ShardCommand<R> command) {
        var out = io.millrace.internal.v1.ShardCommand.newBuilder();
        typeOf(command).encoder().accept(command, out);
        return out.build();
    }

    /** @throws UnknownEntryException if this version does not know the command or one of its fields */
    public static ShardCommand<?> decode(io.millrace.internal.v1.ShardCommand in) {
        refuseUnknownFields(UnknownFields.find(in));
        return decodeChecked(in);
    }

    /** Decodes a command that is part of a message which was checked for unknown fields. */
    public static ShardCommand<?> decodeChecked(io.millrace.internal.v1.ShardCommand in) {
        CommandType<?, ?> type = BY_WIRE_CASE.get(in.getCommandCase());
        if (type == null) {
            throw new UnknownEntryException("the command is not supported by this version");
        }
        return type.decoder().apply(in);
    }

    /** @param messageType the type of a message with unknown fields; null if there is none */
    public static void refuseUnknownFields(@Nullable String messageType) {
        if (messageType != null) {
            throw new UnknownEntryException("unknown fields in " + messageType);
        }
    }

    /** Applies a command to the rows of the context. Returns its result or a refusal. */
    public static <R extends CommandResult> CommandResult apply(ShardCommand<R> command, ApplyContext context) {
        if (new Fences(context.rows()).refuses(command)) {
            context.retainPayload();
            return Fences.REFUSAL;
        }
        return typeOf(command).applier().apply(command, context);
    }

    /** Returns whether a broker may forward the command to the leader of the shard. */
    public static <R extends CommandResult> boolean isForwardable(ShardCommand<R> command) {
        Forwarding<ShardCommand<R>, R> forwarding = typeOf(command).forwarding();
        return forwarding != null && forwarding.isAllowed().test(command);
    }

    /** Encodes the result of a forwarded command. */
    public static <R extends CommandResult> ExecuteResponse encodeResult(ShardCommand<R> command, R result) {
        ExecuteResponse.Builder out = ExecuteResponse.newBuilder();
        forwarding(command).encoder().accept(result, out);
        return out.build();
    }

    /**
     * Decodes the result of a forwarded command.
     *
     * @throws io.millrace.error.FaultException UNKNOWN_OUTCOME if this version does not know the result
     */
    public static <R extends CommandResult> R decodeResult(ShardCommand<R> command, ExecuteResponse in) {
        Forwarding<ShardCommand<R>, R> forwarding = forwarding(command);
        if (in.getResultCase() != forwarding.wireCase()) {
            throw WireValues.unknownResult();
        }
        return forwarding.decoder().apply(in);
    }

    private static <R extends CommandResult> Forwarding<ShardCommand<R>, R> forwarding(ShardCommand<R> command) {
        Forwarding<ShardCommand<R>, R> forwarding = typeOf(command).forwarding();
        if (forwarding == null) {
            throw new IllegalArgumentException("command cannot be forwarded: " + command);
        }
        return forwarding;
    }

    @SuppressWarnings("unchecked") // the type is found by the class of the command, and is used for that command only
    private static <R extends CommandResult> CommandType<ShardCommand<R>, R> typeOf(ShardCommand<R> command) {
        CommandType<?, ?> type = BY_CLASS.get(command.getClass());
        if (type == null) {
            throw new AssertionError("no command type for " + command.getClass());
        }
        return (CommandType<ShardCommand<R>, R>) type;
    }
}
