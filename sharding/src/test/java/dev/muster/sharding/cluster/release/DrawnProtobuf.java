package dev.muster.sharding.cluster.release;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import dev.muster.sharding.cluster.release.DrawnType.Field;
import dev.muster.sharding.cluster.release.DrawnType.Kind;
import dev.muster.sharding.cluster.release.DrawnValue.Leaf;
import dev.muster.sharding.cluster.release.DrawnValue.Parts;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Maps a drawn message to proto3. The id of a field or a constant is its number, and the scalars that are not primitive
 * are the members of one oneof.
 */
final class DrawnProtobuf {
    static final List<String> SCALARS = List.of("int", "long", "double", "boolean", "Long", "Boolean", "String");

    private DrawnProtobuf() {}

    /** Returns the descriptors of a message and of the types in it, as Base64. */
    static String schemaOf(DrawnType message, String packageName) {
        FileDescriptorProto.Builder file =
                FileDescriptorProto.newBuilder().setSyntax("proto3").setPackage(packageName);
        for (DrawnType part : message.parts().toList()) {
            if (part.kind() == Kind.MESSAGE) {
                describeMessage(part, file.addMessageTypeBuilder());
            } else if (part.kind() == Kind.MESSAGE_ENUM) {
                EnumDescriptorProto.Builder choice = file.addEnumTypeBuilder().setName(nameOf(part));
                choice.addValueBuilder().setName("UNSPECIFIED" + part.id()).setNumber(0);
                part.fields()
                        .forEach(constant -> choice.addValueBuilder()
                                .setName(constant.name())
                                .setNumber(constant.id()));
            }
        }
        return Base64.getEncoder().encodeToString(file.build().toByteArray());
    }

    private static void describeMessage(DrawnType type, DescriptorProto.Builder message) {
        message.setName(nameOf(type));
        type.dropped().stream()
                .map(Integer::valueOf)
                .forEach(number ->
                        message.addReservedRangeBuilder().setStart(number).setEnd(number + 1));
        for (Field field : type.fields()) {
            FieldDescriptorProto.Builder described =
                    message.addFieldBuilder().setName(field.name()).setNumber(field.id());
            DrawnType content = field.type();
            if (content.kind() == Kind.LIST) {
                described.setLabel(FieldDescriptorProto.Label.LABEL_REPEATED);
                content = content.content();
            } else if (content.kind() == Kind.SCALAR && !content.isPrimitive()) {
                message.clearOneofDecl().addOneofDeclBuilder().setName("choice");
                described.setOneofIndex(0);
            }
            if (content.kind() == Kind.SCALAR) {
                described.setType(scalarTypeOf(content));
            } else {
                described.setTypeName(nameOf(content));
            }
        }
    }

    private static FieldDescriptorProto.Type scalarTypeOf(DrawnType scalar) {
        return switch (scalar.boxed().name()) {
            case "Integer" -> FieldDescriptorProto.Type.TYPE_INT32;
            case "Long" -> FieldDescriptorProto.Type.TYPE_INT64;
            case "Double" -> FieldDescriptorProto.Type.TYPE_DOUBLE;
            case "Boolean" -> FieldDescriptorProto.Type.TYPE_BOOL;
            default -> FieldDescriptorProto.Type.TYPE_STRING;
        };
    }

    private static String nameOf(DrawnType declared) {
        return declared.name() + declared.id();
    }

    static Descriptor parseSchema(String schema) {
        try {
            FileDescriptorProto file =
                    FileDescriptorProto.parseFrom(Base64.getDecoder().decode(schema));
            return FileDescriptor.buildFrom(file, new FileDescriptor[0])
                    .getMessageTypes()
                    .get(0);
        } catch (InvalidProtocolBufferException | DescriptorValidationException invalid) {
            throw new IllegalArgumentException(invalid);
        }
    }

    static DynamicMessage toMessage(DrawnType type, Descriptor descriptor, Parts parts) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(descriptor);
        for (Field field : type.fields()) {
            Object value = parts.byKey().get("" + field.id());
            FieldDescriptor described = descriptor.findFieldByNumber(field.id());
            if (value != null) {
                message.setField(described, toContent(field.type(), described, value));
            }
        }
        return message.build();
    }

    private static Object toContent(DrawnType type, FieldDescriptor field, Object value) {
        return switch (type.kind()) {
            case MESSAGE -> toMessage(type, field.getMessageType(), (Parts) value);
            case MESSAGE_ENUM ->
                Optional.ofNullable(field.getEnumType().findValueByName(((Leaf) value).text()))
                        .orElseThrow();
            case LIST ->
                ((Parts) value)
                        .byKey().values().stream()
                                .map(element -> toContent(type.content(), field, element))
                                .toList();
            default -> DrawnValue.toScalar(type, ((Leaf) value).text());
        };
    }

    /** Returns what the application sees, and so leaves out the unknown fields. */
    static Parts fromMessage(DrawnType type, Message message) {
        Map<String, Object> parts = new LinkedHashMap<>();
        for (Field field : type.fields()) {
            FieldDescriptor described = message.getDescriptorForType().findFieldByNumber(field.id());
            boolean isPresent =
                    field.type().isPrimitive() || message.getAllFields().containsKey(described);
            parts.put("" + field.id(), isPresent ? fromContent(field.type(), message.getField(described)) : null);
        }
        return new Parts(type.id(), parts, false);
    }

    private static Object fromContent(DrawnType type, Object content) {
        if (content instanceof Message message) {
            return fromMessage(type, message);
        } else if (content instanceof EnumValueDescriptor constant) {
            return new Leaf(constant.getName(), false);
        } else if (content instanceof List<?> repeated) {
            Map<String, Object> elements = new LinkedHashMap<>();
            repeated.forEach(element -> elements.put("" + elements.size(), fromContent(type.content(), element)));
            return new Parts(0, elements, false);
        }
        return new Leaf(DrawnValue.textOf(content), type.isPrimitive());
    }
}
