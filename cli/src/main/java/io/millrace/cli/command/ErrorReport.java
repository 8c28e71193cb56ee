package io.millrace.cli.command;

import io.millrace.client.MillraceException;
import io.millrace.error.Effect;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;

/**
 * An exception as the user sees it.
 *
 * @param message what happened
 * @param hint what to do; empty if unknown
 */
public record ErrorReport(ExitCode exitCode, String message, String hint) {

    /** @param bootstrap the brokers that the command tried to connect to; {@code null} if it did not */
    public static ErrorReport of(Throwable error, @Nullable String bootstrap) {
        if (error instanceof CliException own) {
            return new ErrorReport(own.exitCode(), text(error), "");
        }
        if (error instanceof MillraceException failure) {
            return of(failure, bootstrap == null ? "" : bootstrap);
        }
        if (error instanceof NoSuchFileException || error instanceof FileNotFoundException) {
            return new ErrorReport(ExitCode.NOT_FOUND, "there is no file " + error.getMessage(), "");
        }
        if (error instanceof AccessDeniedException) {
            return new ErrorReport(ExitCode.FAILURE, "no permission for " + error.getMessage(), "");
        }
        if (error instanceof InvalidPathException path) {
            return new ErrorReport(
                    ExitCode.FAILURE,
                    "the locale cannot express the file name " + path.getInput(),
                    "LC_ALL=C.UTF-8, or another locale with UTF-8, can.");
        }
        if (error instanceof IOException) {
            return new ErrorReport(ExitCode.FAILURE, text(error), "");
        }
        return new ErrorReport(
                ExitCode.FAILURE,
                error.getClass().getSimpleName() + ": " + text(error),
                "This looks like a bug. The option --debug shows where it happened.");
    }

    private static ErrorReport of(MillraceException failure, String bootstrap) {
        String hint = switch (failure.code()) {
            case UNKNOWN_TOPIC -> "'millrace topic list' shows the topics; 'millrace topic create NAME' makes one.";
            case UNKNOWN_PARTITION -> "'millrace topic describe TOPIC' shows the partitions.";
            case UNKNOWN_GROUP -> "A group exists from its first 'millrace consume --group' on.";
            case UNKNOWN_QUEUE ->
                "'millrace queue list' shows the queues; 'millrace queue create NAME --topic TOPIC' makes one.";
            case QUEUE_NOT_EMPTY ->
                "'millrace queue browse QUEUE --dead' shows them; --force deletes them all the same.";
            case UNKNOWN_NAMESPACE ->
                "'millrace namespace list' shows the namespaces; 'millrace namespace create NAME' creates one.";
            case GROUP_HAS_MEMBERS -> "'millrace group describe GROUP' shows them.";
            case TOPIC_ALREADY_EXISTS ->
                "'topic create' with --if-not-exists uses it as it is, and so does 'queue create' without --create-topic.";
            case OFFSET_OUT_OF_RANGE ->
                "'millrace topic describe TOPIC' shows what can be read; --from start begins there.";
            case SHARD_UNAVAILABLE, DEADLINE_EXCEEDED, NOT_LEADER, STOPPING -> unreached(text(failure), bootstrap);
            case UNAUTHENTICATED ->
                text(failure).contains("accepts only TLS")
                        ? "--ca names the file with the authority of the broker's certificate: ca.pem. On the broker's own"
                                + " machine, the owner of its data directory sets MILLRACE_DATA_DIRECTORY instead, and names no other broker."
                        : "'millrace login --user NAME' logs in. On the broker's own machine, the owner of its data directory needs"
                                + " no login: set MILLRACE_DATA_DIRECTORY, and name no other broker.";
            case NOT_AUTHORIZED -> "An administrator can allow it: 'millrace allow --help'.";
            case INTERNAL -> "This looks like a bug. The broker's log has more.";
            default -> "";
        };
        if (failure.effect() == Effect.UNKNOWN) {
            hint = (hint + " It may have taken effect all the same: look before you repeat it.").trim();
        }
        return new ErrorReport(exitCode(failure), text(failure), hint);
    }

    private static String unreached(String message, String bootstrap) {
        if (message.contains("the TLS connection fails")) {
            return "--ca names the file with the authority of the broker's certificate, --server-name a name in it.";
        }
        return bootstrap.isEmpty()
                ? ""
                : "Does a broker run at " + bootstrap
                        + "? 'millrace broker --data DIR' starts one; --bootstrap names another.";
    }

    private static ExitCode exitCode(MillraceException failure) {
        return switch (failure.code()) {
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION, UNKNOWN_GROUP, UNKNOWN_QUEUE, UNKNOWN_NAMESPACE ->
                ExitCode.NOT_FOUND;
            case INTERNAL, CORRUPT, CANCELLED, DAMAGED_DIRECTORY -> ExitCode.FAILURE;
            default -> failure.isRetryable() ? ExitCode.UNAVAILABLE : ExitCode.REFUSED;
        };
    }

    private static String text(Throwable error) {
        String message = error.getMessage();
        return message == null ? error.getClass().getSimpleName() : message;
    }
}
