package io.millrace.schemas.protobuf;

import static java.util.function.Predicate.not;
import static java.util.stream.Collectors.joining;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Message;
import io.millrace.schemas.format.InvalidDataException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The messages of a file, by name and by the indexes at the start of a payload. An instance is immutable. */
final class Messages {
    /** A message type that a payload may have, and the bytes that follow its indexes. */
    record Candidate(Descriptor type, ByteString body) {}

    private final Map<String, Descriptor> byName = new LinkedHashMap<>();
    private final Map<Descriptor, List<Descriptor>> nestedWithoutEntries = new HashMap<>();
    private final List<Descriptor> topLevel;

    Messages(FileDescriptor file) {
        topLevel = file.getMessageTypes();
        topLevel.forEach(this::add);
    }

    private void add(Descriptor message) {
        var nested =
                message.getNestedTypes().stream().filter(not(Types::isEntry)).toList();
        byName.put(Types.localName(message), message);
        nestedWithoutEntries.put(message, nested);
        nested.forEach(this::add);
    }

    Collection<Descriptor> all() {
        return byName.values();
    }

    /** Returns the message with this name inside the package, or null if there is none. */
    @Nullable
    Descriptor named(String localName) {
        return byName.get(localName);
    }

    /** Returns the message with this full or local name, or the first message if the name is null. */
    Descriptor select(@Nullable String name) throws InvalidDataException {
        for (Descriptor message : all()) {
            if (name == null || name.equals(message.getFullName()) || message.equals(byName.get(name))) {
                return message;
            }
        }
        String names = byName.keySet().stream().limit(20).collect(joining(", "));
        throw new InvalidDataException(
                "The schema has no message" + (names.isEmpty() ? "" : " " + name + ". Choose from " + names) + ".");
    }

    /** Returns the message types that the known serializers could mean, with the most likely one first. */
    List<Candidate> candidates(ByteString payload) throws InvalidDataException {
        if (!payload.isEmpty() && payload.byteAt(0) == 0) {
            return List.of(new Candidate(select(null), payload.substring(1)));
        }
        List<Candidate> found = new ArrayList<>();
        follow(payload, true, Descriptor::getNestedTypes).ifPresent(found::add);
        // Confluent's JavaScript serializer does not count the entry types of maps.
        follow(payload, true, type -> nestedWithoutEntries.getOrDefault(type, List.of()))
                .ifPresent(found::add);
        // The deprecated format of Confluent's Python serializer has unsigned indexes.
        follow(payload, false, Descriptor::getNestedTypes).ifPresent(found::add);
        // KafkaJS writes no indexes, so its payload begins with a field's tag, which is at least 8.
        if (payload.isEmpty() || Byte.toUnsignedInt(payload.byteAt(0)) >= 8) {
            found.add(new Candidate(select(null), payload));
        }
        if (found.isEmpty()) {
            throw new InvalidDataException("The message indexes match no message of the schema.");
        }
        return found;
    }

    private Optional<Candidate> follow(
            ByteString payload, boolean isSigned, Function<Descriptor, List<Descriptor>> nested) {
        var in = payload.newCodedInput();
        Descriptor type = null;
        try {
            for (int count = isSigned ? in.readSInt32() : in.readInt32(); count > 0; count--) {
                int index = isSigned ? in.readSInt32() : in.readInt32();
                List<Descriptor> level = type == null ? topLevel : nested.apply(type);
                if (index < 0 || index >= level.size() || Types.isEntry(level.get(index))) {
                    return Optional.empty();
                }
                type = level.get(index);
            }
        } catch (IOException truncated) {
            return Optional.empty();
        }
        return Optional.ofNullable(type).map(found -> new Candidate(found, payload.substring(in.getTotalBytesRead())));
    }

    /** Returns the message with its indexes, which count the entry types of maps. */
    static byte[] payload(Message message) throws IOException {
        List<Integer> indexes = new ArrayList<>();
        for (Descriptor type = message.getDescriptorForType(); type != null; type = type.getContainingType()) {
            indexes.add(0, type.getIndex());
        }
        if (!indexes.equals(List.of(0))) {
            indexes.add(0, indexes.size());
        }
        int length = indexes.stream()
                .mapToInt(CodedOutputStream::computeSInt32SizeNoTag)
                .sum();
        byte[] payload = new byte[length + message.getSerializedSize()];
        var out = CodedOutputStream.newInstance(payload);
        for (int index : indexes) {
            out.writeSInt32NoTag(index);
        }
        message.writeTo(out);
        return payload;
    }
}
