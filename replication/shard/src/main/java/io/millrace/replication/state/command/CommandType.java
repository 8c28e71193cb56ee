package io.millrace.replication.state.command;

import io.millrace.internal.v1.ExecuteResponse;
import io.millrace.internal.v1.ExecuteResponse.ResultCase;
import io.millrace.internal.v1.ShardCommand.CommandCase;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.ShardCommand;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One entry of the table {@link CommandTypes}.
 *
 * @param <C> the command
 * @param <R> its result
 * @param wireCase the command's field in {@code millrace.internal.v1.ShardCommand}
 * @param decoder throws {@link io.millrace.replication.state.UnknownEntryException} for invalid values
 * @param applier returns an {@code R} or a refusal. It must be deterministic, and must not throw
 * @param forwarding null if only the broker that leads the shard may issue the command
 */
record CommandType<C extends ShardCommand<R>, R extends CommandResult>(
        Class<C> commandClass,
        CommandCase wireCase,
        BiConsumer<C, io.millrace.internal.v1.ShardCommand.Builder> encoder,
        Function<io.millrace.internal.v1.ShardCommand, C> decoder,
        BiFunction<C, ApplyContext, CommandResult> applier,
        @Nullable Forwarding<C, R> forwarding) {

    /** Which commands of a type other brokers may forward to the leader, and the codec of their results. */
    record Forwarding<C, R>(
            Predicate<C> isAllowed,
            ResultCase wireCase,
            BiConsumer<R, ExecuteResponse.Builder> encoder,
            Function<ExecuteResponse, R> decoder) {}

    /**
     * Returns the type of a command that is not forwarded.
     *
     * @param field selects the command's field of the message, which the encoder writes and the decoder reads
     */
    static <C extends ShardCommand<R>, R extends CommandResult, M> CommandType<C, R> of(
            Class<C> commandClass,
            Function<io.millrace.internal.v1.ShardCommand.Builder, M> field,
            BiConsumer<C, M> encoder,
            Function<M, C> decoder,
            BiFunction<C, ApplyContext, CommandResult> applier) {
        var probe = io.millrace.internal.v1.ShardCommand.newBuilder();
        var _ = field.apply(probe);
        return new CommandType<>(
                commandClass,
                probe.getCommandCase(),
                (command, out) -> encoder.accept(command, field.apply(out)),
                in -> decoder.apply(field.apply(in.toBuilder())),
                applier,
                null);
    }

    /** Allows brokers to forward the command. It must be idempotent, because a forwarded command is retried. */
    <M> CommandType<C, R> forwarded(
            Function<ExecuteResponse.Builder, M> field, BiConsumer<R, M> encode, Function<M, R> decode) {
        return forwardedIf(command -> true, field, encode, decode);
    }

    /** As {@link #forwarded}, for some commands of this type only. */
    <M> CommandType<C, R> forwardedIf(
            Predicate<C> isAllowed,
            Function<ExecuteResponse.Builder, M> field,
            BiConsumer<R, M> encode,
            Function<M, R> decode) {
        ExecuteResponse.Builder probe = ExecuteResponse.newBuilder();
        var _ = field.apply(probe);
        Forwarding<C, R> allowed = new Forwarding<>(
                isAllowed,
                probe.getResultCase(),
                (result, out) -> encode.accept(result, field.apply(out)),
                in -> decode.apply(field.apply(in.toBuilder())));
        return new CommandType<>(commandClass, wireCase, encoder, decoder, applier, allowed);
    }
}
