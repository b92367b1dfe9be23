package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.GeneratedMessageLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.sharding.UnserializableMessage;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a generated Protobuf message as its own bytes, which include the fields that this release does not know. The
 * library is optional, so this class is initialized only when a type contains a message.
 *
 * @param parser null if the class is not a generated message, so that the data would have to name the class
 */
record ProtobufConverter(Class<?> type, @Nullable Parser<?> parser) implements Converter {
    static Converter of(Class<?> type) {
        try {
            Method getDefaultInstance = type.getDeclaredMethod("getDefaultInstance");
            getDefaultInstance.setAccessible(true);
            return new ProtobufConverter(type, ((MessageLite) getDefaultInstance.invoke(null)).getParserForType());
        } catch (NoSuchMethodException notGenerated) {
            return new ProtobufConverter(type, null);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError failure) {
            throw new IllegalArgumentException(type.getName() + " cannot be serialized: " + failure, failure);
        }
    }

    @Override
    public void requireUsable(String location) {
        if (parser == null) {
            throw new IllegalArgumentException(location + " cannot be serialized: " + type.getName()
                    + " is not a generated Protobuf message; declare the generated class");
        } else if (GeneratedMessageLite.class.isAssignableFrom(type)) {
            throw new IllegalArgumentException(
                    location + " cannot be serialized: " + type.getName()
                            + " is generated for the lite runtime, so Muster cannot see the fields that another release adds."
                            + " Generate it for the full runtime, or declare a conversion of it to byte[], which is not checked");
        } else if (ProtobufDescriptors.hasUndeclaredAny(emptyMessage())) {
            throw new IllegalArgumentException(location + " cannot be serialized: " + type.getName()
                    + " is or contains a google.protobuf.Any, in which Muster cannot see the fields that another release"
                    + " adds. Use a oneof, or declare a conversion of Any to byte[], which is not checked");
        }
    }

    @Override
    public boolean isRestored(Object original, Object decoded) {
        if (!original.equals(decoded)) {
            String reason = "a " + type.getSimpleName()
                    + " differs after it is parsed. If it has an extension, declare a conversion to byte[] that parses with your ExtensionRegistry";
            throw new UnserializableMessage(reason, new InvalidInputException(reason));
        }
        return true;
    }

    @Override
    public void describeMessage(String place, Set<String> descriptions) {
        ProtobufDescriptors.describe(place, emptyMessage(), descriptions);
    }

    private Object emptyMessage() {
        try {
            return Objects.requireNonNull(parser).parsePartialFrom(new byte[0]);
        } catch (InvalidProtocolBufferException impossible) {
            throw new AssertionError("no bytes are a partial message of every type", impossible);
        }
    }

    @Override
    public JavaType supportedType(JavaType declared) {
        return WireCodec.typeFactory().constructType(byte[].class);
    }

    /** Returns whether a message has no bytes, without encoding it. */
    static boolean isEmpty(Object message) {
        return ((MessageLite) message).getSerializedSize() == 0;
    }

    /** Map entries are sorted, so that equal messages have equal bytes. */
    @Override
    public Object toSupported(Object value) {
        MessageLite message = (MessageLite) value;
        byte[] bytes = new byte[message.getSerializedSize()];
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.useDeterministicSerialization();
        try {
            message.writeTo(out);
        } catch (IOException failure) {
            throw new UnserializableMessage(type.getSimpleName() + " cannot be written: " + failure, failure);
        }
        return bytes;
    }

    @Override
    public Object fromSupported(Object supported) {
        try {
            return Objects.requireNonNull(parser).parseFrom((byte[]) supported);
        } catch (InvalidProtocolBufferException malformed) {
            String reason = "the bytes are not a Protobuf message of the type " + type.getSimpleName();
            throw new UnserializableMessage(reason, new InvalidInputException(reason, malformed));
        }
    }
}
