package io.millrace.schemas.protobuf;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Comparator.comparingInt;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.TextFormat;
import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Location;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.ProtoParser;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import kotlin.ranges.IntRange;

/**
 * Converts a text to a descriptor whose type names and options are unresolved. Wire's own conversion is not used,
 * because it drops reserved fields and JSON names, and changes the indexes of nested messages.
 */
record DescriptorParser(boolean isProto3) {
    private static final Pattern SCALAR = Pattern.compile("double|float|bool|string|bytes|([us]?int|s?fixed)(32|64)");
    private static final Pattern UNDERSCORES = Pattern.compile("_+([a-z]?)");
    private static final Comparator<Location> TEXT_ORDER =
            comparingInt(Location::getLine).thenComparingInt(Location::getColumn);

    static FileDescriptorProto.Builder parse(String preparedText) {
        var source = ProtoParser.Companion.parse(Location.get("line"), preparedText);
        var parser = new DescriptorParser(source.getSyntax() == Syntax.PROTO_3);
        var file = FileDescriptorProto.newBuilder().setSyntax(parser.isProto3 ? "proto3" : "proto2");
        Optional.ofNullable(source.getPackageName()).ifPresent(file::setPackage);
        source.getImports().forEach(name -> addImport(file, name));
        source.getPublicImports().forEach(name -> file.addPublicDependency(addImport(file, name)));
        source.getWeakImports().forEach(name -> file.addWeakDependency(addImport(file, name)));
        for (var type : source.getTypes()) {
            if (type instanceof MessageElement message) {
                file.addMessageType(parser.message(message));
            } else {
                file.addEnumType(enumType((EnumElement) type));
            }
        }
        source.getServices().forEach(service -> file.addService(service(service)));
        parser.extensions(source.getExtendDeclarations(), file::addExtension);
        return Options.add(file, source.getOptions());
    }

    private static int addImport(FileDescriptorProto.Builder file, String name) {
        return file.addDependencyBytes(ProtoText.bytes(name)).getDependencyCount() - 1;
    }

    private DescriptorProto.Builder message(MessageElement source) {
        var message = DescriptorProto.newBuilder().setName(source.getName());
        var nested = new TreeMap<Location, DescriptorProto.Builder>(TEXT_ORDER);
        for (var type : source.getNestedTypes()) {
            if (type instanceof MessageElement inner) {
                nested.put(inner.getLocation(), message(inner));
            } else {
                message.addEnumType(enumType((EnumElement) type));
            }
        }
        addFields(source, message, nested);
        nested.values().forEach(message::addNestedType);
        extensions(source.getExtendDeclarations(), message::addExtension);
        for (var ranges : source.getExtensions()) {
            boolean copiesOptions =
                    ranges.getValues().size() > 10 && !ranges.getOptions().isEmpty();
            checkArgument(!copiesOptions, "%s: more than 10 extension ranges share options", source.getName());
            for (var range : ranges(ranges.getValues(), name -> {})) {
                var added = Options.add(message.addExtensionRangeBuilder(), ranges.getOptions());
                added.setStart(range.getFirst()).setEnd(range.getLast() + 1);
            }
        }
        for (var reserved : source.getReserveds()) {
            for (var range : ranges(reserved.getValues(), message::addReservedNameBytes)) {
                message.addReservedRangeBuilder().setStart(range.getFirst()).setEnd(range.getLast() + 1);
            }
        }
        return Options.add(message, source.getOptions());
    }

    private void addFields(
            MessageElement source, DescriptorProto.Builder message, Map<Location, DescriptorProto.Builder> nested) {
        var fields = new TreeMap<Location, FieldDescriptorProto.Builder>(TEXT_ORDER);
        checkArgument(source.getGroups().isEmpty(), Linker.NO_GROUPS, source.getName());
        for (var oneof : source.getOneOfs()) {
            checkArgument(oneof.getGroups().isEmpty(), Linker.NO_GROUPS, source.getName());
            for (var member : oneof.getFields()) {
                fields.put(member.getLocation(), field(member).setOneofIndex(message.getOneofDeclCount()));
            }
            Options.add(message.addOneofDeclBuilder().setName(oneof.getName()), oneof.getOptions());
        }
        for (var element : source.getFields()) {
            var field = field(element);
            if (element.getType().startsWith("map<")) {
                nested.put(element.getLocation(), mapEntry(element));
                field.setLabel(Label.LABEL_REPEATED).setTypeName(entryName(field.getName()));
            } else if (field.getProto3Optional()) {
                field.setOneofIndex(message.getOneofDeclCount());
                message.addOneofDeclBuilder().setName((field.getName().startsWith("_") ? "X" : "_") + field.getName());
            }
            fields.put(element.getLocation(), field);
        }
        fields.values().forEach(message::addField);
    }

    private static DescriptorProto.Builder mapEntry(FieldElement map) {
        String[] types = map.getType().substring(4, map.getType().length() - 1).split(", ", 2);
        var entry = DescriptorProto.newBuilder().setName(entryName(map.getName()));
        entry.getOptionsBuilder().setMapEntry(true);
        return entry.addField(field(types[0], "key", 1)).addField(field(types[1], "value", 2));
    }

    static String entryName(String field) {
        return jsonName("_" + field) + "Entry";
    }

    static String jsonName(String field) {
        return UNDERSCORES.matcher(field).replaceAll(match -> match.group(1).toUpperCase(Locale.ROOT));
    }

    private static FieldDescriptorProto.Builder field(String type, String name, int number) {
        var field = FieldDescriptorProto.newBuilder().setLabel(Label.LABEL_OPTIONAL);
        field.setName(name).setNumber(number);
        return SCALAR.matcher(type).matches()
                ? field.setType(FieldDescriptorProto.Type.valueOf("TYPE_" + type.toUpperCase(Locale.ROOT)))
                : field.setTypeName(type);
    }

    private FieldDescriptorProto.Builder field(FieldElement source) {
        var field = field(source.getType(), source.getName(), source.getTag());
        if (source.getLabel() != null) {
            field.setLabel(Label.valueOf("LABEL_" + source.getLabel().name()));
            if (isProto3 && field.getLabel() == Label.LABEL_OPTIONAL) {
                field.setProto3Optional(true);
            }
        }
        if (source.getDefaultValue() != null) {
            ByteString value = ProtoText.bytes(source.getDefaultValue());
            field.setDefaultValue(
                    source.getType().equals("bytes") ? TextFormat.escapeBytes(value) : value.toStringUtf8());
        }
        Optional.ofNullable(source.getJsonName()).map(ProtoText::bytes).ifPresent(field::setJsonNameBytes);
        return Options.add(field, source.getOptions());
    }

    private void extensions(List<ExtendElement> blocks, Consumer<FieldDescriptorProto.Builder> target) {
        for (var block : blocks) {
            block.getFields().forEach(source -> target.accept(field(source).setExtendee(block.getName())));
        }
    }

    private static EnumDescriptorProto.Builder enumType(EnumElement source) {
        var type = EnumDescriptorProto.newBuilder().setName(source.getName());
        for (var value : source.getConstants()) {
            Options.add(type.addValueBuilder().setName(value.getName()).setNumber(value.getTag()), value.getOptions());
        }
        for (var reserved : source.getReserveds()) {
            for (var range : ranges(reserved.getValues(), type::addReservedNameBytes)) {
                // Wire reads "max" as the highest field number, even in an enum.
                int end = range.getLast() == Linker.MAX_FIELD_NUMBER ? Integer.MAX_VALUE : range.getLast();
                type.addReservedRangeBuilder().setStart(range.getFirst()).setEnd(end);
            }
        }
        return Options.add(type, source.getOptions());
    }

    private static List<IntRange> ranges(List<Object> values, Consumer<ByteString> names) {
        List<IntRange> ranges = new ArrayList<>();
        for (Object value : values) {
            if (value instanceof String name) {
                names.accept(ProtoText.bytes(name));
            } else {
                ranges.add(value instanceof Integer number ? new IntRange(number, number) : (IntRange) value);
            }
        }
        return ranges;
    }

    private static ServiceDescriptorProto.Builder service(ServiceElement source) {
        var service = ServiceDescriptorProto.newBuilder().setName(source.getName());
        for (var rpc : source.getRpcs()) {
            var method = Options.add(service.addMethodBuilder().setName(rpc.getName()), rpc.getOptions());
            method.setInputType(rpc.getRequestType()).setClientStreaming(rpc.getRequestStreaming());
            method.setOutputType(rpc.getResponseType()).setServerStreaming(rpc.getResponseStreaming());
        }
        return Options.add(service, source.getOptions());
    }
}
