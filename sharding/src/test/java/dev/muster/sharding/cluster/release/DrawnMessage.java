package dev.muster.sharding.cluster.release;

import com.google.protobuf.AbstractMessage;
import com.google.protobuf.AbstractParser;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import java.util.Map;

/** The base of the drawn Protobuf classes. They stand in for the output of {@code protoc}, which the build lacks. */
public abstract class DrawnMessage extends AbstractMessage {
    private final DynamicMessage content;

    protected DrawnMessage(DynamicMessage content) {
        this.content = content;
    }

    /** Returns an instance of the same class. */
    protected abstract DrawnMessage wrap(DynamicMessage other);

    /** Returns the empty message of a schema from {@link DrawnProtobuf#schemaOf}. */
    protected static DynamicMessage emptyOf(String schema) {
        return DynamicMessage.getDefaultInstance(DrawnProtobuf.parseSchema(schema));
    }

    @Override
    public Parser<DrawnMessage> getParserForType() {
        return new AbstractParser<>() {
            @Override
            public DrawnMessage parsePartialFrom(CodedInputStream input, ExtensionRegistryLite registry)
                    throws InvalidProtocolBufferException {
                return wrap(content.getParserForType().parsePartialFrom(input, registry));
            }
        };
    }

    @Override
    public Message.Builder newBuilderForType() {
        return content.newBuilderForType();
    }

    @Override
    public Message.Builder toBuilder() {
        return content.toBuilder();
    }

    @Override
    public DrawnMessage getDefaultInstanceForType() {
        return wrap(content.getDefaultInstanceForType());
    }

    @Override
    public Descriptor getDescriptorForType() {
        return content.getDescriptorForType();
    }

    @Override
    public Map<FieldDescriptor, Object> getAllFields() {
        return content.getAllFields();
    }

    @Override
    public boolean hasField(FieldDescriptor field) {
        return content.hasField(field);
    }

    @Override
    public Object getField(FieldDescriptor field) {
        return content.getField(field);
    }

    @Override
    public int getRepeatedFieldCount(FieldDescriptor field) {
        return content.getRepeatedFieldCount(field);
    }

    @Override
    public Object getRepeatedField(FieldDescriptor field, int index) {
        return content.getRepeatedField(field, index);
    }

    @Override
    public UnknownFieldSet getUnknownFields() {
        return content.getUnknownFields();
    }
}
