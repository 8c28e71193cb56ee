package io.millrace.cli.record;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.Schemas;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options with which {@code produce} encodes values with a registered schema. */
final class EncodingOptions {
    @Option(
            names = "--schema",
            paramLabel = "SUBJECT",
            description = "Encode each JSON value with this subject's schema, as Confluent's serializers do.")
    private @Nullable String subject;

    @Option(names = "--schema-version", paramLabel = "N", description = "Version of the subject. Default: the latest.")
    private @Nullable Integer version;

    @Option(
            names = "--message",
            paramLabel = "NAME",
            description =
                    "Protobuf message, such as shop.Order. Default: the one that a value names, or else the first one.")
    private @Nullable String message;

    @Option(
            names = "--exact",
            description =
                    "Read the values as 'consume --exact' prints them. For Avro, that is its standard JSON encoding.")
    private boolean isExact;

    boolean isExact() {
        return isExact;
    }

    /** Returns why the options are invalid, or null if they are valid. */
    @Nullable
    String problem() {
        if (subject == null && (version != null || message != null)) {
            return "--schema-version and --message require --schema";
        }
        if (isExact && (subject == null || message != null)) {
            return subject == null
                    ? "--exact requires --schema"
                    : "with --exact, each value names its message, so omit --message";
        }
        return version != null && version < 1 ? "--schema-version must be 1 or more, not " + version : null;
    }

    /** Returns an encoder for the selected version, or null if values are stored unchanged. */
    @Nullable
    ValueEncoder encoder(Schemas schemas) {
        if (subject == null) {
            return null;
        }
        Schemas.Version found = version == null ? schemas.latest(subject) : schemas.version(subject, version);
        if (message != null && found.schema().type() != Schemas.Type.PROTOBUF) {
            throw new CliException(
                    ExitCode.REFUSED,
                    "--message requires a Protobuf schema, but " + subject + " has the type "
                            + found.schema().type());
        }
        return new ValueEncoder(values ->
                isExact ? schemas.encodeExact(found.id(), values) : schemas.encode(found.id(), message, values));
    }
}
