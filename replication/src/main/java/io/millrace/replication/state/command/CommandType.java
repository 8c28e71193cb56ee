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

    /** Returns the type of a command that is not forwarded. */
    static <C extends ShardCommand<R>, R extends CommandResult> CommandType<C, R> of(
            Class<C> commandClass,
            CommandCase wireCase,
            BiConsumer<C, io.millrace.internal.v1.ShardCommand.Builder> encoder,
            Function<io.millrace.internal.v1.ShardCommand, C> decoder,
            BiFunction<C, ApplyContext, CommandResult> applier) {
        return new CommandType<>(commandClass, wireCase, encoder, decoder, applier, null);
    }

    /** Allows brokers to forward the command. It must be idempotent, because a forwarded command is retried. */
    CommandType<C, R> forwarded(
            ResultCase resultCase,
            BiConsumer<R, ExecuteResponse.Builder> resultEncoder,
            Function<ExecuteResponse, R> resultDecoder) {
        return forwardedIf(command -> true, resultCase, resultEncoder, resultDecoder);
    }

    /** As {@link #forwarded}, for some commands of this type only. */
    CommandType<C, R> forwardedIf(
            Predicate<C> isAllowed,
            ResultCase resultCase,
            BiConsumer<R, ExecuteResponse.Builder> resultEncoder,
            Function<ExecuteResponse, R> resultDecoder) {
        Forwarding<C, R> allowed = new Forwarding<>(isAllowed, resultCase, resultEncoder, resultDecoder);
        return new CommandType<>(commandClass, wireCase, encoder, decoder, applier, allowed);
    }
}
