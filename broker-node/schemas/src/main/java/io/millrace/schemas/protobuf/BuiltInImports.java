package io.millrace.schemas.protobuf;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The files that a schema can import without a reference, because serializers do not register them. */
final class BuiltInImports {
    private static final String META = """
            syntax = "proto3"; package confluent; import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
            extend google.protobuf.FileOptions { Meta file_meta = 1088; }
            extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
            extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
            extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
            extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }""";
    private static final String DECIMAL = """
            syntax = "proto3"; package confluent.type;
            message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }""";
    private static final Pattern GOOGLE = Pattern.compile("google/(protobuf|type)/[a-z_]+\\.proto");

    /** This cache contains only files that exist, so its size is bounded. */
    private static final Map<String, FileDescriptor> LINKED =
            new ConcurrentHashMap<>(Map.of("google/protobuf/descriptor.proto", DescriptorProtos.getDescriptor()));

    private BuiltInImports() {}

    /** Returns the file, or null if it is not built in. */
    static @Nullable FileDescriptor find(String name) {
        String text = LINKED.containsKey(name) ? null : text(name);
        if (text != null) {
            var file = DescriptorParser.parse(ProtoText.prepare(text));
            LINKED.putIfAbsent(name, new Linker().link(file.setName(name)));
        }
        return LINKED.get(name);
    }

    /** Some serializers register well-known types as references. The built-in ones have a readable JSON form. */
    static boolean replacesReference(String name) {
        return (name.startsWith("google/protobuf/") || name.startsWith("confluent/type")) && find(name) != null;
    }

    static boolean contains(FileDescriptor file) {
        return file.equals(LINKED.get(file.getName()));
    }

    private static @Nullable String text(String name) {
        return switch (name) {
            case "confluent/meta.proto" -> META;
            case "confluent/type/decimal.proto", "confluent/types/decimal.proto" -> DECIMAL;
            default -> GOOGLE.matcher(name).matches() ? resource(name) : null;
        };
    }

    /** The jars of protobuf-java and of Google's common types contain their sources. */
    private static @Nullable String resource(String name) {
        try (var in = BuiltInImports.class.getResourceAsStream("/" + name)) {
            return in == null ? null : new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
