package io.millrace.schemas.protobuf;

import static com.google.protobuf.Descriptors.FieldDescriptor.Type.BOOL;
import static com.google.protobuf.Descriptors.FieldDescriptor.Type.BYTES;
import static com.google.protobuf.Descriptors.FieldDescriptor.Type.ENUM;
import static com.google.protobuf.Descriptors.FieldDescriptor.Type.INT32;
import static com.google.protobuf.Descriptors.FieldDescriptor.Type.SINT32;
import static com.google.protobuf.Descriptors.FieldDescriptor.Type.STRING;
import static com.google.protobuf.Descriptors.FieldDescriptor.Type.UINT32;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.OneofDescriptor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Finds the reasons why one schema cannot read the records of another. Fields are matched by number. An instance makes one comparison. */
final class ProtobufComparison {
    private static final int MAX_REASONS = 10;

    private record Pair(Descriptor reader, Descriptor writer) {}

    private final List<String> reasons = new ArrayList<>();
    private final Set<Pair> compared = new HashSet<>();
    private final Queue<Pair> pending = new ArrayDeque<>();

    List<String> compare(Messages reader, Messages writer) {
        for (Descriptor written : writer.all()) {
            Descriptor read = reader.named(Types.localName(written));
            if (read == null) {
                report("The message " + written.getFullName() + " is missing from the reader's schema.");
            } else {
                pending.add(new Pair(read, written));
            }
        }
        for (Pair pair = pending.poll(); pair != null; pair = pending.poll()) {
            if (compared.add(pair)) {
                messages(pair.reader, pair.writer);
                oneofs(pair.reader, pair.writer);
            }
        }
        return List.copyOf(reasons);
    }

    private void messages(Descriptor reader, Descriptor writer) {
        for (FieldDescriptor read : reader.getFields()) {
            FieldDescriptor written = writer.findFieldByNumber(read.getNumber());
            if (read.isRequired() && (written == null || !written.isRequired())) {
                report(read, "is required in the reader's schema, but not in the writer's");
            }
        }
        for (FieldDescriptor written : writer.getFields()) {
            FieldDescriptor read = reader.findFieldByNumber(written.getNumber());
            if (read != null) {
                fields(read, written);
            } else if (written.isRequired()) {
                report(written, "is required in the writer's schema, but missing from the reader's");
            }
        }
    }

    private void fields(FieldDescriptor read, FieldDescriptor written) {
        boolean areMessages = read.getJavaType() == JavaType.MESSAGE && written.getJavaType() == JavaType.MESSAGE;
        if (areMessages && correspond(read.getMessageType(), written.getMessageType())) {
            pending.add(new Pair(read.getMessageType(), written.getMessageType()));
        } else if (areMessages || !keepsValues(read.getType(), written.getType())) {
            report(read, "is written as " + Types.typeName(written) + ", but read as " + Types.typeName(read));
        } else if (written.isRepeated() && !read.isRepeated()) {
            report(read, "is written as a list, but read as a single value");
        }
    }

    /** The name of a map's entry type is derived from the name of its field, which may change. */
    private static boolean correspond(Descriptor reader, Descriptor writer) {
        return (Types.isEntry(reader) || Types.isEntry(writer))
                ? reader.getFields().size() == writer.getFields().size()
                : Types.localName(reader).equals(Types.localName(writer));
    }

    /** Protobuf also reads an integer as a narrower type, or with another sign, but then changes its value without an error. */
    private static boolean keepsValues(FieldDescriptor.Type read, FieldDescriptor.Type written) {
        return read == written
                || switch (read) {
                    case INT32, ENUM -> Set.of(BOOL, INT32, ENUM).contains(written);
                    case INT64 -> Set.of(BOOL, INT32, UINT32, ENUM).contains(written);
                    case UINT32, UINT64 -> written == BOOL || written == UINT32;
                    case SINT64 -> written == SINT32;
                    case STRING, BYTES -> written == STRING || written == BYTES;
                    default -> false;
                };
    }

    private void oneofs(Descriptor reader, Descriptor writer) {
        Map<String, OneofDescriptor> writtenOneofs = new HashMap<>();
        writer.getRealOneofs().forEach(oneof -> writtenOneofs.put(oneof.getName(), oneof));
        for (OneofDescriptor oneof : reader.getRealOneofs()) {
            var members = oneof.getFields().stream().map(field -> writer.findFieldByNumber(field.getNumber()));
            List<FieldDescriptor> existing = members.filter(Objects::nonNull).toList();
            for (int i = 1; i < existing.size(); i++) {
                FieldDescriptor first = existing.get(0);
                if (!isIn(first, existing.get(i).getContainingOneof())) {
                    String both = "can be written together with " + first.getName();
                    report(existing.get(i), both + ", but the reader's oneof " + oneof.getName() + " keeps only one");
                }
            }
            OneofDescriptor written = writtenOneofs.get(oneof.getName());
            for (FieldDescriptor field : written == null ? List.<FieldDescriptor>of() : written.getFields()) {
                if (!isIn(reader.findFieldByNumber(field.getNumber()), oneof)) {
                    report(field, "is missing from the reader's oneof " + oneof.getName());
                }
            }
        }
    }

    private static boolean isIn(@Nullable FieldDescriptor field, @Nullable OneofDescriptor oneof) {
        return field != null && oneof != null && oneof.equals(field.getContainingOneof());
    }

    private void report(FieldDescriptor field, String problem) {
        report("The field " + field.getFullName() + " (number " + field.getNumber() + ") " + problem + ".");
    }

    private void report(String reason) {
        if (reasons.size() < MAX_REASONS) {
            reasons.add(reason);
        }
    }
}
