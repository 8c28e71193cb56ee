package io.millrace.schemas.protobuf;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.Locale;

/** Properties of linked fields and messages. */
final class Types {
    private Types() {}

    static String typeName(FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case MESSAGE -> field.getMessageType().getFullName();
            case ENUM -> field.getEnumType().getFullName();
            default -> field.getType().name().toLowerCase(Locale.ROOT);
        };
    }

    /** Returns the name of a message without its package. */
    static String localName(Descriptor message) {
        String prefix = message.getFile().getPackage();
        return message.getFullName().substring(prefix.isEmpty() ? 0 : prefix.length() + 1);
    }

    static boolean isNullValue(FieldDescriptor field) {
        return typeName(field).equals("google.protobuf.NullValue");
    }

    static boolean isEntry(Descriptor message) {
        return message.getOptions().getMapEntry();
    }

    static boolean isProto3(FieldDescriptor field) {
        return field.getFile().toProto().getSyntax().equals("proto3");
    }
}
