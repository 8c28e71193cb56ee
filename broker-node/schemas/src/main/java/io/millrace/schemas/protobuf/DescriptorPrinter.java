package io.millrace.schemas.protobuf;

import static com.google.common.base.Preconditions.checkArgument;
import static io.millrace.schemas.format.SchemaLimits.MAX_SCHEMA_BYTES;
import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Prints a linked file as text, with full type names. Messages keep their order, also relative to the entry types of
 * map fields, because records identify them by index.
 */
final class DescriptorPrinter {
    private final StringBuilder out = new StringBuilder();
    private final boolean sorts;
    private final boolean keepsEntries;
    private int depth;

    /** @param keepsEntries whether to print the entry types of maps where they affect the index of another message */
    DescriptorPrinter(boolean sorts, boolean keepsEntries) {
        this.sorts = sorts;
        this.keepsEntries = keepsEntries;
    }

    String print(FileDescriptor file) {
        var proto = file.toProto();
        line("syntax = " + quote(proto.getSyntax().isEmpty() ? "proto2" : proto.getSyntax()) + ";");
        if (!file.getPackage().isEmpty()) {
            line("package " + file.getPackage() + ";");
        }
        Map<String, String> imports = new LinkedHashMap<>();
        proto.getDependencyList().forEach(name -> imports.put(name, "import "));
        proto.getPublicDependencyList().forEach(index -> imports.put(proto.getDependency(index), "import public "));
        proto.getWeakDependencyList().forEach(index -> imports.put(proto.getDependency(index), "import weak "));
        ordered(imports.keySet(), name -> imports.get(name) + quote(name))
                .forEach(name -> line(imports.get(name) + quote(name) + ";"));
        options(file.getOptions());
        file.getMessageTypes().forEach(this::message);
        enumsAndExtensions(file.getEnumTypes(), file.getExtensions());
        ordered(file.getServices(), ServiceDescriptor::getName).forEach(this::service);
        return ProtoText.withUnicode(out.toString());
    }

    private void message(Descriptor message) {
        open("message " + message.getName(), message.getOptions());
        var proto = message.toProto();
        for (var range : ordered(proto.getReservedRangeList(), range -> range.getStart())) {
            line("reserved " + range(range.getStart(), range.getEnd() - 1, Linker.MAX_FIELD_NUMBER) + ";");
        }
        ordered(proto.getReservedNameList(), name -> name).forEach(name -> line("reserved " + quote(name) + ";"));
        for (var range : ordered(proto.getExtensionRangeList(), range -> range.getStart())) {
            String numbers = range(range.getStart(), range.getEnd() - 1, Linker.MAX_FIELD_NUMBER);
            statement("extensions " + numbers, Options.print(range.getOptions()));
        }
        fieldsAndMessages(message);
        enumsAndExtensions(message.getEnumTypes(), message.getExtensions());
        close();
    }

    private void fieldsAndMessages(Descriptor message) {
        boolean usesMapSyntax = usesMapSyntax(message);
        var nested = message.getNestedTypes().iterator();
        var oneofs = new HashSet<>(message.getRealOneofs());
        for (FieldDescriptor field : ordered(message.getFields(), FieldDescriptor::getNumber)) {
            var oneof = field.getRealContainingOneof();
            if (usesMapSyntax && isPlainMap(field)) {
                for (Descriptor next = nested.next(); !Types.isEntry(next); next = nested.next()) {
                    message(next);
                }
                var entry = field.getMessageType().getFields();
                field("map<" + type(entry.get(0)) + ", " + type(entry.get(1)) + ">", field);
            } else if (oneof == null) {
                field(label(field) + type(field), field);
            } else if (oneofs.remove(oneof)) {
                open("oneof " + oneof.getName(), oneof.getOptions());
                ordered(oneof.getFields(), FieldDescriptor::getNumber).forEach(member -> field(type(member), member));
                close();
            }
        }
        nested.forEachRemaining(this::message);
    }

    private boolean usesMapSyntax(Descriptor message) {
        var entries = message.getNestedTypes().stream().map(Types::isEntry).toList();
        var maps = message.getFields().stream().filter(DescriptorPrinter::isPlainMap);
        boolean affectsIndexes = entries.indexOf(true) < entries.lastIndexOf(false);
        return maps.count() == Collections.frequency(entries, true) && !(keepsEntries && affectsIndexes);
    }

    private static boolean isPlainMap(FieldDescriptor field) {
        String scope = field.getContainingType().getFullName();
        return field.isMapField()
                && Types.typeName(field).equals(scope + "." + DescriptorParser.entryName(field.getName()));
    }

    private void field(String type, FieldDescriptor field) {
        Stream.Builder<String> options = Stream.builder();
        if (field.hasDefaultValue()) {
            options.add("default = " + Options.literal(field, field.getDefaultValue()));
        }
        if (!field.getJsonName().equals(DescriptorParser.jsonName(field.getName()))) {
            options.add("json_name = " + quote(field.getJsonName()));
        }
        Options.print(field.getOptions()).forEach(options);
        statement(type + " " + field.getName() + " = " + field.getNumber(), options.build());
    }

    private void enumsAndExtensions(List<EnumDescriptor> enums, List<FieldDescriptor> extensions) {
        ordered(enums, EnumDescriptor::getName).forEach(this::enumType);
        for (FieldDescriptor field : ordered(extensions, FieldDescriptor::getName)) {
            open("extend " + field.toProto().getExtendee(), Empty.getDefaultInstance());
            field(label(field) + type(field), field);
            close();
        }
    }

    private void enumType(EnumDescriptor type) {
        open("enum " + type.getName(), type.getOptions());
        var proto = type.toProto();
        for (var range : ordered(proto.getReservedRangeList(), range -> range.getStart())) {
            line("reserved " + range(range.getStart(), range.getEnd(), Integer.MAX_VALUE) + ";");
        }
        ordered(proto.getReservedNameList(), name -> name).forEach(name -> line("reserved " + quote(name) + ";"));
        // The first value is the default, so it stays first.
        for (var value : ordered(type.getValues(), it -> it.getIndex() == 0 ? Integer.MIN_VALUE : it.getNumber())) {
            statement(value.getName() + " = " + value.getNumber(), Options.print(value.getOptions()));
        }
        close();
    }

    private void service(ServiceDescriptor service) {
        open("service " + service.getName(), service.getOptions());
        for (var method : ordered(service.toProto().getMethodList(), method -> method.getName())) {
            String input = (method.getClientStreaming() ? "stream " : "") + method.getInputType();
            String output = (method.getServerStreaming() ? "stream " : "") + method.getOutputType();
            open("rpc " + method.getName() + "(" + input + ") returns (" + output + ")", method.getOptions());
            close();
        }
        close();
    }

    private <T, K extends Comparable<K>> Collection<T> ordered(Collection<T> items, Function<T, K> key) {
        return sorts ? items.stream().sorted(comparing(key)).toList() : items;
    }

    private void open(String header, Message options) {
        line((depth == 0 ? "\n" : "") + header + " {");
        depth++;
        options(options);
    }

    private void close() {
        depth--;
        line("}");
    }

    private void options(Message options) {
        Options.print(options).forEach(option -> line("option " + option + ";"));
    }

    private void statement(String text, Stream<String> options) {
        String list = options.collect(joining(", "));
        line(text + (list.isEmpty() ? ";" : " [" + list + "];"));
    }

    private void line(String text) {
        out.append("  ".repeat(depth)).append(text).append('\n');
        checkArgument(out.length() <= MAX_SCHEMA_BYTES, "its canonical text has more than %s bytes", MAX_SCHEMA_BYTES);
    }

    private static String range(int first, int last, int max) {
        return first + (first == last ? "" : " to " + (last == max ? "max" : last));
    }

    private static String quote(String text) {
        return ProtoText.quote(ByteString.copyFromUtf8(text));
    }

    private static String label(FieldDescriptor field) {
        if (field.isRepeated() || field.isRequired()) {
            return field.isRepeated() ? "repeated " : "required ";
        }
        return !Types.isProto3(field) || field.toProto().getProto3Optional() ? "optional " : "";
    }

    private static String type(FieldDescriptor field) {
        return (field.toProto().hasTypeName() ? "." : "") + Types.typeName(field);
    }
}
