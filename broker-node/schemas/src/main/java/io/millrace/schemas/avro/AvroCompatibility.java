package io.millrace.schemas.avro;

import com.google.common.base.Equivalence;
import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import io.millrace.schemas.format.Comparison;
import io.millrace.schemas.format.Problem;
import io.millrace.text.Quote;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;

/**
 * Applies Avro's rules of schema resolution, and compares logical types. The library's checker ignores those, does not name
 * a field inside a union, and needs exponential memory if records share an incompatible type.
 */
final class AvroCompatibility extends Comparison {
    static List<String> check(Schema reader, Schema writer) {
        return messages(() -> new AvroCompatibility().compare(reader, writer));
    }

    private List<Problem> compare(Schema reader, Schema writer) {
        if (writer.isUnion()) {
            return all(writer.getTypes(), branch -> compare(reader, branch));
        }
        var identity = Equivalence.identity();
        return any(
                Iterables.filter(branches(reader, writer), branch -> matches(branch, writer)),
                branch -> once(List.of(identity.wrap(branch), identity.wrap(writer)), () -> content(branch, writer)),
                "the reader's type " + AvroEncoder.describe(reader) + " cannot read the writer's type "
                        + AvroEncoder.describe(writer));
    }

    /** A client reads with the branch that has the writer's full name, even if one from another namespace would fit. */
    private List<Schema> branches(Schema reader, Schema writer) {
        if (!reader.isUnion()) {
            return List.of(reader);
        }
        List<Schema> branches = reader.getTypes();
        Integer index = reader.getIndexNamed(writer.getFullName());
        if (index != null && matches(branches.get(index), writer)) {
            return List.of(branches.get(index));
        }
        // A client promotes a primitive value to the first branch that fits, whatever its logical type is.
        return switch (writer.getType()) {
            case RECORD, ENUM, FIXED -> branches;
            default ->
                branches.stream()
                        .filter(branch -> matches(branch, writer))
                        .limit(1)
                        .toList();
        };
    }

    private boolean matches(Schema reader, Schema writer) {
        budget.spend(1);
        Schema.Type type = reader.getType();
        return switch (writer.getType()) {
            case INT ->
                type == Schema.Type.INT
                        || type == Schema.Type.LONG
                        || type == Schema.Type.FLOAT
                        || type == Schema.Type.DOUBLE;
            case LONG -> type == Schema.Type.LONG || type == Schema.Type.FLOAT || type == Schema.Type.DOUBLE;
            case FLOAT -> type == Schema.Type.FLOAT || type == Schema.Type.DOUBLE;
            case STRING, BYTES -> type == Schema.Type.STRING || type == Schema.Type.BYTES;
            case RECORD, ENUM, FIXED -> type == writer.getType() && namesMatch(reader, writer);
            default -> type == writer.getType();
        };
    }

    private boolean namesMatch(Schema reader, Schema writer) {
        budget.spend(reader.getAliases().size());
        return SchemaCompatibility.schemaNameEquals(reader, writer);
    }

    private List<Problem> content(Schema reader, Schema writer) {
        String read = LogicalValues.meaning(reader);
        String written = LogicalValues.meaning(writer);
        // Without its logical type, a time is still the same number, but a decimal is not.
        boolean needsSameMeaning =
                (read != null && written != null) || LogicalValues.isNumber(reader) || LogicalValues.isNumber(writer);
        if (needsSameMeaning && !Objects.equals(read, written)) {
            return require(
                    false,
                    "the reader's type " + Objects.requireNonNullElse(read, reader.getName())
                            + " would give another meaning to values of the writer's type "
                            + Objects.requireNonNullElse(written, writer.getName()) + ". Add a new field instead");
        }
        return switch (reader.getType()) {
            case RECORD -> all(reader.getFields(), field -> within(field.name(), field(field, writer)));
            case ARRAY -> within("[]", compare(reader.getElementType(), writer.getElementType()));
            case MAP -> within("*", compare(reader.getValueType(), writer.getValueType()));
            case FIXED ->
                require(
                        reader.getFixedSize() == writer.getFixedSize(),
                        "the reader's size is " + reader.getFixedSize() + ", but the writer's is "
                                + writer.getFixedSize());
            case ENUM ->
                all(
                        writer.getEnumSymbols(),
                        symbol -> require(
                                reader.hasEnumSymbol(symbol) || reader.getEnumDefault() != null,
                                "the reader's enum has neither the symbol " + Quote.of(symbol) + " nor a default"));
            default -> List.of();
        };
    }

    private List<Problem> field(Schema.Field field, Schema writer) {
        budget.spend(field.aliases().size());
        List<String> sources = Sets.union(Set.of(field.name()), field.aliases()).stream()
                .filter(name -> writer.getField(name) != null)
                .toList();
        if (sources.isEmpty()) {
            return field.hasDefaultValue()
                    ? require(
                            AvroEncoder.hasValidDefault(field, budget),
                            "the writer lacks this field, and the reader's default does not match its type")
                    : require(false, "the writer lacks this field, and the reader has no default for it");
        }
        return sources.size() == 1
                ? compare(field.schema(), writer.getField(sources.get(0)).schema())
                : require(false, "its name and aliases match several fields of the writer");
    }
}
