package io.millrace.schemas.protobuf;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.Message;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Resolves the imports, type names and options of a schema and its references, and validates them. An invalid file causes
 * an IllegalArgumentException. Only one thread may use an instance.
 */
final class Linker {
    static final int MAX_FIELD_NUMBER = (1 << 29) - 1;
    static final String NO_GROUPS = "%s uses a group, which is not supported. Use a message field";

    /** Each declaration stores the names of all its scopes. Without this limit, they could multiply the memory of a schema. */
    private static final int MAX_NAME_LENGTH = 512;

    private final Map<String, FileDescriptor> files = new HashMap<>();
    private final Map<String, FieldDescriptor> fields = new HashMap<>();
    private final ExtensionRegistry extensions = ExtensionRegistry.newInstance();

    /** Returns whether a file of another schema was linked with the same imports that this linker has. */
    boolean hasImportsOf(FileDescriptor file) {
        return file.getDependencies().stream().allMatch(other -> other.equals(imported(other.getName())));
    }

    /** Adds a linked file that later ones can import. */
    void addReference(FileDescriptor linked) {
        files.put(linked.getName(), linked);
        // Later files extend the messages of the final descriptor, so the options must use those and not the draft's.
        index(linked.getMessageTypes(), linked.getExtensions());
    }

    FileDescriptor link(FileDescriptorProto.Builder file) {
        checkArgument(file.getSyntax().matches("|proto[23]"), "editions are not supported. Use proto2 or proto3");
        file.clearSourceCodeInfo();
        visit(file, file.getPackage(), (declaration, name) -> {
            if (declaration instanceof FieldDescriptorProto.Builder field
                    && field.getType().name().matches(".*(32|64)")) {
                checkArgument(field.getDefaultValue().length() <= ProtoText.MAX_DIGITS, "the default is too long");
            }
        });
        FileDescriptor draft = build(file);
        index(draft.getMessageTypes(), draft.getExtensions());
        indexFields(draft.getMessageTypes());
        visit(file, file.getPackage(), (declaration, name) -> {
            Options.resolve(declaration, name, extensions);
            if (declaration instanceof FieldDescriptorProto.Builder field) {
                resolve(field, Objects.requireNonNull(fields.get(name)));
            } else if (declaration instanceof ServiceDescriptorProto.Builder service) {
                for (var method : draft.findServiceByName(service.getName()).getMethods()) {
                    service.getMethodBuilder(method.getIndex())
                            .setInputType("." + method.getInputType().getFullName())
                            .setOutputType("." + method.getOutputType().getFullName());
                }
            } else if (declaration instanceof DescriptorProto.Builder message) {
                validate(message);
            }
        });
        return build(file);
    }

    private FileDescriptor build(FileDescriptorProto.Builder file) {
        try {
            var imports = file.getDependencyList().stream().map(this::imported);
            return FileDescriptor.buildFrom(file.build(), imports.toArray(FileDescriptor[]::new));
        } catch (DescriptorValidationException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private FileDescriptor imported(String name) {
        return files.computeIfAbsent(name, _ -> {
            FileDescriptor file = BuiltInImports.find(name);
            if (file == null) {
                throw new IllegalArgumentException("the import \"" + name + "\" needs a reference with that name");
            }
            index(List.of(), file.getExtensions());
            return file;
        });
    }

    private void indexFields(List<Descriptor> messages) {
        for (Descriptor message : messages) {
            message.getFields().forEach(field -> fields.put(field.getFullName(), field));
            indexFields(message.getNestedTypes());
        }
    }

    /** Adds these extensions, and those inside the messages. */
    private void index(List<Descriptor> messages, List<FieldDescriptor> declared) {
        for (FieldDescriptor field : declared) {
            fields.put(field.getFullName(), field);
            if (field.getJavaType() == JavaType.MESSAGE) {
                extensions.add(field, DynamicMessage.getDefaultInstance(field.getMessageType()));
            } else {
                extensions.add(field);
            }
        }
        for (Descriptor message : messages) {

            index(message.getNestedTypes(), message.getExtensions());
        }
    }

    /** Calls the action with each declaration and its full name, from the inside out. It refuses names that are too long. */
    private static void visit(Message.Builder declaration, String name, BiConsumer<Message.Builder, String> action) {
        checkArgument(
                name.length() <= MAX_NAME_LENGTH, "a name has more than %s characters: %s", MAX_NAME_LENGTH, name);
        for (FieldDescriptor list : declaration.getDescriptorForType().getFields()) {
            boolean hasDeclarations = list.isRepeated() && list.getJavaType() == JavaType.MESSAGE;
            for (int i = 0; hasDeclarations && i < declaration.getRepeatedFieldCount(list); i++) {
                Message.Builder inner = declaration.getRepeatedFieldBuilder(list, i);
                FieldDescriptor nameField = Options.field(inner, "name");
                visit(inner, nameField == null ? name : qualify(name, (String) inner.getField(nameField)), action);
            }
        }
        try {
            action.accept(declaration, name);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException((name.isEmpty() ? "" : name + ": ") + e.getMessage(), e);
        }
    }

    static String qualify(String scope, String name) {
        return scope.isEmpty() ? name : scope + "." + name;
    }

    private static void resolve(FieldDescriptorProto.Builder field, FieldDescriptor linked) {
        checkArgument(linked.getType() != FieldDescriptor.Type.GROUP, NO_GROUPS, "it");
        checkArgument(field.getNumber() <= MAX_FIELD_NUMBER, "the highest field number is %s", MAX_FIELD_NUMBER);
        field.setType(linked.getType().toProto()).setJsonName(linked.getJsonName());
        if (field.hasTypeName()) {
            field.setTypeName("." + Types.typeName(linked));
        }
        if (linked.isExtension()) {
            field.setExtendee("." + linked.getContainingType().getFullName());
        }
        checkArgument(!field.hasDefaultValue() || !Types.isProto3(linked), "proto3 has no default values");
    }

    private static void validate(DescriptorProto.Builder message) {
        var reservedNames = new HashSet<>(message.getReservedNameList());
        var names = new TreeMap<Integer, String>();
        for (var field : message.getFieldList()) {
            checkArgument(!reservedNames.contains(field.getName()), "the field name %s is reserved", field.getName());
            names.put(field.getNumber(), field.getName());
        }
        for (var range : message.getReservedRangeList()) {
            checkArgument(range.getStart() < range.getEnd(), "the reserved range from %s is empty", range.getStart());
            var used = names.subMap(range.getStart(), range.getEnd());
            checkArgument(used.isEmpty(), "the fields %s have reserved numbers", used.values());
        }
        if (message.getOptions().getMapEntry()) {
            boolean isPair = names.equals(Map.of(1, "key", 2, "value"))
                    && message.getField(0).getNumber() == 1
                    && message.getFieldList().stream().allMatch(field -> field.getLabel() == Label.LABEL_OPTIONAL);
            checkArgument(isPair, "a map entry must have the fields key = 1 and value = 2");
            String key = message.getField(0).getType().name();
            checkArgument(key.matches(".*(32|64|BOOL|STRING)"), "a map key must be an integer, a bool or a string");
        }
    }
}
