package io.millrace.cli.command;

import io.millrace.client.MillraceException;
import io.millrace.client.OffsetOutOfRangeException;
import io.millrace.error.Effect;
import io.millrace.replay.Bookmarks;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An exception as the user sees it.
 *
 * @param message what happened
 * @param hint what to do; empty if unknown
 */
public record ErrorReport(ExitCode exitCode, String message, String hint) {
    private static final String CLOSED = "Network closed for unknown reason";
    /** The texts with which gRPC reports a server that accepts the connection, but does not use its protocol. */
    private static final List<String> NOT_GRPC =
            List.of(CLOSED, "Connection reset", "Broken pipe", "http2 exception", "Failed ALPN negotiation");

    public static final String WRONG_PORT_HINT =
            "Check that --bootstrap names the gRPC port (7070 by default), not the port of Kafka (9092),"
                    + " AMQP (5672) or the console (7071). If it does, the broker may be restarting.";

    /** @param bootstrap the brokers that the command tried to connect to; {@code null} if it did not */
    public static ErrorReport of(Throwable error, @Nullable String bootstrap) {
        if (error instanceof CliException own) {
            return new ErrorReport(own.exitCode(), text(error), "");
        }
        if (error instanceof MillraceException failure) {
            return of(failure, bootstrap == null ? "" : bootstrap);
        }
        if (error instanceof NoSuchFileException || error instanceof FileNotFoundException) {
            return new ErrorReport(ExitCode.NOT_FOUND, "file not found: " + error.getMessage(), "");
        }
        if (error instanceof AccessDeniedException) {
            return new ErrorReport(ExitCode.FAILURE, "permission denied: " + error.getMessage(), "");
        }
        if (error instanceof InvalidPathException path) {
            return new ErrorReport(
                    ExitCode.FAILURE,
                    "the file name " + path.getInput() + " cannot be encoded in the current locale",
                    "Install the locale C.UTF-8.");
        }
        if (error instanceof IOException) {
            return new ErrorReport(ExitCode.FAILURE, text(error), "");
        }
        return new ErrorReport(
                ExitCode.FAILURE,
                error.getClass().getSimpleName() + ": " + text(error),
                "This is probably a bug. Run the command with --debug to see the stack trace.");
    }

    private static ErrorReport of(MillraceException failure, String bootstrap) {
        String hint = isNotGrpc(failure) ? WRONG_PORT_HINT : hintFor(failure, bootstrap);
        if (failure.effect() == Effect.UNKNOWN) {
            hint = (hint + " The operation may still have taken effect; check before you retry.").trim();
        }
        String message = text(failure).replace(CLOSED, "the server closed the connection without a gRPC response");
        return new ErrorReport(exitCode(failure), message, hint);
    }

    /** Returns the message without its final period, so that a sentence can continue after it. */
    public String clause() {
        return message.replaceFirst("\\.$", "");
    }

    /** Returns whether a server accepted the connection, and then sent no gRPC response. */
    public static boolean isNotGrpc(MillraceException failure) {
        return isOfConnection(failure) && NOT_GRPC.stream().anyMatch(text(failure)::contains);
    }

    private static String hintFor(MillraceException failure, String bootstrap) {
        return switch (failure.code()) {
            case UNKNOWN_TOPIC ->
                failure.resource().equals(Bookmarks.RESOURCE)
                        ? ""
                        : "List topics with 'millrace topic list', or create one with 'millrace topic create NAME'.";
            case UNKNOWN_PARTITION -> "List the partitions with 'millrace topic describe TOPIC'.";
            case UNKNOWN_GROUP ->
                "A group is created when it is first used, for example by 'millrace consume --group'.";
            case UNKNOWN_QUEUE ->
                "List queues with 'millrace queue list', or create one with 'millrace queue create NAME"
                        + " --topic TOPIC'.";
            case QUEUE_NOT_EMPTY ->
                "List the dead messages with 'millrace queue browse QUEUE --dead', or use --force to"
                        + " delete the queue anyway.";
            case UNKNOWN_NAMESPACE ->
                "List namespaces with 'millrace namespace list', or create one with 'millrace namespace"
                        + " create NAME'.";
            case UNKNOWN_EXCHANGE -> "List exchanges with 'millrace exchange list'.";
            case UNKNOWN_SCHEMA -> "List subjects with 'millrace schema list'.";
            case UNKNOWN_LINK -> "List links with 'millrace mirror list'.";
            case UNKNOWN_TRANSACTION -> "List open transactions with 'millrace transaction list'.";
            case UNKNOWN_CONNECTION -> "List connections with 'millrace client list'.";
            case GROUP_HAS_MEMBERS -> "List the members with 'millrace group describe GROUP'.";
            case FENCED ->
                failure.resource().matches("topic/.+/\\d+")
                        ? "The group was reset, or another consumer has taken over. To continue at the group's offsets, run the command again."
                        : "";
            case TOPIC_ALREADY_EXISTS ->
                "To use the existing topic, run 'topic create' with --if-not-exists, or 'queue create'"
                        + " without --create-topic.";
            case OFFSET_OUT_OF_RANGE ->
                text(failure).contains("Compaction ")
                        ? "To continue in spite of the gap, add --skip-lost to 'millrace consume'."
                        : failure instanceof OffsetOutOfRangeException range && range.lostFrom() == range.lostTo()
                                ? "Show the available offsets with 'millrace topic describe TOPIC'."
                                : "Show the available offsets with 'millrace topic describe TOPIC'. With a bookmark, a group or a start time,"
                                        + " add --skip-lost to 'millrace consume'. Otherwise, use --from start to read from the earliest offset.";
            case SHARD_UNAVAILABLE -> isOfConnection(failure) ? unreached(text(failure), bootstrap) : "";
            case DEADLINE_EXCEEDED, NOT_LEADER, STOPPING -> unreached(text(failure), bootstrap);
            case UNAUTHENTICATED ->
                text(failure).contains("accepts only TLS")
                        ? "Use --ca to specify the CA certificate (ca.pem). On the broker's host, the owner of the"
                                + " data directory can instead set MILLRACE_DATA_DIRECTORY, without specifying a broker, to connect as the local administrator."
                        : "Log in with 'millrace login --user NAME'. On the broker's host, the owner of the data"
                                + " directory can instead set MILLRACE_DATA_DIRECTORY, without specifying a broker, to connect as the local administrator.";
            case NOT_AUTHORIZED -> "An administrator can grant the permission; see 'millrace allow --help'.";
            case INTERNAL -> "This is probably a bug. See the broker's log for details.";
            default -> "";
        };
    }

    /** Any other unavailable resource, such as a shard or the object store, was reported by a running broker. */
    private static boolean isOfConnection(MillraceException failure) {
        return failure.resource().startsWith("broker/");
    }

    private static String unreached(String message, String bootstrap) {
        if (message.contains("the TLS connection failed")) {
            return "Use --ca to specify the CA certificate, and --server-name to specify a host name in the"
                    + " broker's certificate.";
        }
        return bootstrap.isEmpty()
                ? ""
                : "Is a broker running at " + bootstrap
                        + "? Start one with 'millrace broker --data DIR', or specify another with --bootstrap.";
    }

    private static ExitCode exitCode(MillraceException failure) {
        return switch (failure.code()) {
            case UNKNOWN_TOPIC,
                    UNKNOWN_PARTITION,
                    UNKNOWN_GROUP,
                    UNKNOWN_QUEUE,
                    UNKNOWN_NAMESPACE,
                    UNKNOWN_EXCHANGE,
                    UNKNOWN_TRANSACTION,
                    UNKNOWN_LINK,
                    UNKNOWN_SCHEMA,
                    UNKNOWN_CONNECTION -> ExitCode.NOT_FOUND;
            case SOURCE_UNAVAILABLE -> ExitCode.UNAVAILABLE;
            case INTERNAL, CORRUPT, CANCELLED, DAMAGED_DIRECTORY -> ExitCode.FAILURE;
            default -> failure.isRetryable() ? ExitCode.UNAVAILABLE : ExitCode.REFUSED;
        };
    }

    private static String text(Throwable error) {
        String message = error.getMessage();
        return message == null ? error.getClass().getSimpleName() : message;
    }
}
