package io.millrace.schemas.protobuf;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.TextFormat;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.OptionElement.OptionPrimitive;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads, resolves and prints the options of any declaration. An option without a definition is kept as written. */
final class Options {
    private static final int MAX_OPTIONS = 1_000;
    private static final String UNRESOLVED = "uninterpreted_option";

    private Options() {}

    /** Adds unresolved options, with their values in Protobuf's text format. */
    static <B extends Message.Builder> B add(B declaration, List<OptionElement> elements) {
        for (OptionElement element : elements) {
            var option = UninterpretedOption.newBuilder();
            Object value = element;
            while (value instanceof OptionElement part) {
                option.addNameBuilder().setNamePart(part.getName()).setIsExtension(part.isParenthesized());
                boolean isWord = part.getValue() instanceof String && part.getKind() != OptionElement.Kind.STRING;
                value = isWord ? new OptionPrimitive(part.getKind(), part.getValue()) : part.getValue();
            }
            option.setAggregateValue(text(value));
            var options = declaration.getFieldBuilder(field(declaration, "options"));
            options.addRepeatedField(field(options, UNRESOLVED), option.build());
        }
        return declaration;
    }

    private static String text(Object value) {
        checkArgument(!(value instanceof OptionElement), "a field name in the value of an option contains a dot");
        if (value instanceof Map<?, ?> map) {
            var fields = map.entrySet().stream().map(entry -> entry.getKey() + ": " + text(entry.getValue()));
            return fields.collect(joining(", ", "{ ", " }"));
        } else if (value instanceof List<?> list) {
            return list.stream().map(Options::text).collect(joining(", ", "[", "]"));
        }
        return value instanceof OptionPrimitive word
                ? "" + word.getValue()
                : ProtoText.quote(ProtoText.bytes("" + value));
    }

    static void resolve(Message.Builder declaration, String name, ExtensionRegistry known) {
        FieldDescriptor field = field(declaration, "options");
        if (field == null || !declaration.hasField(field)) {
            return;
        }
        Message given = (Message) declaration.getField(field);
        FieldDescriptor unresolved = field(given, UNRESOLVED);
        checkArgument(given.getRepeatedFieldCount(unresolved) <= MAX_OPTIONS, "more than %s options", MAX_OPTIONS);
        try {
            var options = given.newBuilderForType().mergeFrom(given.toByteString(), known);
            var unknown = options.clearField(unresolved).getUnknownFields().asMap();
            checkArgument(unknown.isEmpty(), "no import defines the options with the numbers %s", unknown.keySet());
            for (Object item : (List<?>) given.getField(unresolved)) {
                merge((UninterpretedOption) item, options, name, known);
            }
            declaration.setField(field, options.build());
        } catch (IOException e) {
            throw new IllegalArgumentException("invalid option: " + e.getMessage(), e);
        }
    }

    private static void merge(
            UninterpretedOption option, Message.Builder options, String scope, ExtensionRegistry known)
            throws IOException {
        List<String> path = new ArrayList<>();
        for (var part : option.getNameList()) {
            String name = part.getIsExtension() ? extension(part.getNamePart(), scope, known) : part.getNamePart();
            if (name == null || (path.isEmpty() && !part.getIsExtension() && field(options, name) == null)) {
                options.addRepeatedField(field(options, UNRESOLVED), option);
                return;
            }
            path.add(name);
        }
        String text = String.join("{", path) + ":" + option.getAggregateValue() + "}".repeat(path.size() - 1);
        TextFormat.merge(text, known, options);
    }

    /** Returns the name of an extension in the text format, or null if neither this scope nor an outer one has it. */
    private static @Nullable String extension(String name, String scope, ExtensionRegistry known) {
        String fullName = name.startsWith(".") ? name.substring(1) : Linker.qualify(scope, name);
        if (known.findImmutableExtensionByName(fullName) != null) {
            return "[" + fullName + "]";
        }
        return scope.isEmpty() ? null : extension(name, scope.substring(0, Math.max(0, scope.lastIndexOf('.'))), known);
    }

    /** Returns each option as {@code name = value}, ordered by field number. */
    static Stream<String> print(Message options) {
        return options.getAllFields().entrySet().stream().flatMap(option -> {
            List<?> values = option.getValue() instanceof List<?> list ? list : List.of(option.getValue());
            return values.stream().map(value -> print(option.getKey(), value));
        });
    }

    private static String print(FieldDescriptor field, Object value) {
        if (value instanceof UninterpretedOption option) {
            return option.getNameList().stream()
                    .map(part -> part.getIsExtension() ? "(" + part.getNamePart() + ")" : part.getNamePart())
                    .collect(joining(".", "", " = " + option.getAggregateValue()));
        }
        return (field.isExtension() ? "(" + field.getFullName() + ")" : field.getName()) + " = "
                + literal(field, value);
    }

    static String literal(FieldDescriptor field, Object value) {
        String text = TextFormat.printer()
                .emittingSingleLine(true)
                .printFieldToString(field, field.isRepeated() ? List.of(value) : value);
        text = text.substring(text.indexOf(' ')).strip();
        return value instanceof Number ? text.replace("Infinity", "inf").replace("NaN", "nan") : text;
    }

    static FieldDescriptor field(MessageOrBuilder message, String name) {
        return message.getDescriptorForType().findFieldByName(name);
    }
}
