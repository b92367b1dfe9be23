package dev.muster.entityapi.codec;

import com.google.protobuf.Any;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Internal;
import com.google.protobuf.Message;
import dev.muster.entityapi.schema.ProtobufSchema;
import dev.muster.entityapi.schema.UnreadComponent;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;

/** Reads what Protobuf's descriptors show. Like {@link ProtobufConverter}, it is loaded only if a type has a message. */
final class ProtobufDescriptors {
    private ProtobufDescriptors() {}

    /** Adds the descriptions of a {@link ProtobufSchema} for a message. */
    static void describe(String place, Object defaultInstance, Set<String> lines) {
        Descriptor message = ((Message) defaultInstance).getDescriptorForType();
        lines.add(place + " " + message.getFullName());
        describe(message, lines);
    }

    /** Returns whether a message is or contains an {@code Any}, for which the application has declared no conversion. */
    static boolean hasUndeclaredAny(Object defaultInstance) {
        Set<String> lines = new HashSet<>();
        describe("", defaultInstance, lines);
        return lines.contains("google.protobuf.Any 2 bytes") && Converters.find(Any.class) instanceof ProtobufConverter;
    }

    private static void describe(Descriptor message, Set<String> lines) {
        String name = message.getFullName();
        message.toProto()
                .getReservedRangeList()
                .forEach(range -> lines.add(name + " " + range.getStart() + "-" + (range.getEnd() - 1) + " reserved"));
        for (FieldDescriptor field : message.getFields()) {
            boolean isMessage = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
            boolean isEnum = field.getJavaType() == FieldDescriptor.JavaType.ENUM;
            String type = isMessage
                    ? "message:" + field.getMessageType().getFullName()
                    : isEnum
                            ? "enum:" + field.getEnumType().getFullName()
                            : field.getType().name().toLowerCase(Locale.ROOT);
            boolean isNew =
                    lines.add(name + " " + field.getNumber() + " " + (field.isRepeated() ? "repeated:" : "") + type);
            if (isNew && isMessage) {
                describe(field.getMessageType(), lines);
            } else if (isNew && isEnum) {
                describe(field.getEnumType(), lines);
            }
        }
    }

    private static void describe(EnumDescriptor choice, Set<String> lines) {
        String name = choice.getFullName();
        choice.toProto()
                .getReservedRangeList()
                .forEach(range -> lines.add(name + " " + range.getStart() + "-" + range.getEnd() + " reserved"));
        choice.getValues().forEach(value -> lines.add(name + " " + value.getNumber() + " constant"));
    }

    /** Returns false for the constant with which a generated enum stands for the numbers that it lacks. */
    static boolean hasNumber(Object constant) {
        try {
            ((Internal.EnumLite) constant).getNumber();
            return true;
        } catch (IllegalArgumentException unrecognized) {
            return false;
        }
    }

    /** Reports each field and constant in a message, at any depth, that its descriptor neither has nor reserves. */
    static void findUnknown(Object value, Consumer<UnreadComponent> found) {
        if (value instanceof Message message) {
            findInUnknownFields(message, found);
            message.getAllFields().values().forEach(content -> findUnknown(content, found));
        } else if (value instanceof List<?> repeated) {
            repeated.forEach(element -> findUnknown(element, found));
        } else if (value instanceof EnumValueDescriptor constant
                && constant.getType().findValueByNumber(constant.getNumber()) == null) {
            reportConstant(constant.getType(), constant.getNumber(), found);
        }
    }

    private static void reportConstant(EnumDescriptor choice, int number, Consumer<UnreadComponent> found) {
        if (!choice.isReservedNumber(number)) {
            found.accept(ProtobufSchema.componentOf(choice.getFullName(), "" + number));
        }
    }

    /** An unknown constant of a closed enum is kept there too, under the number of its field. */
    private static void findInUnknownFields(Message message, Consumer<UnreadComponent> found) {
        Descriptor descriptor = message.getDescriptorForType();
        message.getUnknownFields().asMap().forEach((number, content) -> {
            FieldDescriptor field = descriptor.findFieldByNumber(number);
            if (field != null && field.getJavaType() == FieldDescriptor.JavaType.ENUM) {
                content.getVarintList()
                        .forEach(constant -> reportConstant(field.getEnumType(), constant.intValue(), found));
            } else if (!descriptor.isReservedNumber(number)) {
                found.accept(ProtobufSchema.componentOf(descriptor.getFullName(), "" + number));
            }
        });
    }
}
