package io.millrace.cli.schema;

import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.WholeInput;
import io.millrace.client.Schemas;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** A command that sends a schema file for a subject. */
abstract class SchemaFileCommand extends ListingCommand {
    @Parameters(index = "0", paramLabel = "SUBJECT", description = "Subject name, usually TOPIC-value or TOPIC-key.")
    protected String subject = "";

    @Parameters(index = "1", paramLabel = "FILE", description = "Schema file; - means standard input.")
    private String file = "";

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            description = "One of avro, protobuf and json. Default: detected from the file's name or content.")
    private Schemas.@Nullable Type type;

    @Option(
            names = "--reference",
            paramLabel = "REFERENCE",
            converter = ReferenceConverter.class,
            description =
                    "NAME=SUBJECT:VERSION, where NAME is an Avro type, a Protobuf import or a $ref that the file uses. May be repeated.")
    private List<Schemas.Reference> references = new ArrayList<>();

    protected final Schemas.Source read() throws IOException {
        String text = WholeInput.text(file, terminal);
        Schemas.Type chosen = type == null ? SchemaTypes.detect(file, text) : type;
        if (chosen == null) {
            throw usage("cannot detect the type of the schema; specify --type avro, protobuf or json");
        }
        return new Schemas.Source(chosen, text, references);
    }

    static final class ReferenceConverter implements ITypeConverter<Schemas.Reference> {
        private static final Pattern FORM = Pattern.compile("(.+)=(.+):([1-9][0-9]{0,8})");

        @Override
        public Schemas.Reference convert(String text) {
            Matcher parts = FORM.matcher(text);
            if (!parts.matches()) {
                throw new TypeConversionException("expected NAME=SUBJECT:VERSION, such as shop.Customer=customer:1");
            }
            return new Schemas.Reference(parts.group(1), parts.group(2), Integer.parseInt(parts.group(3)));
        }
    }
}
