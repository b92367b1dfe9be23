package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.schema.ProtobufSchema;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Collects the lines of a {@link ProtobufSchema} from the types that may contain messages. Not thread safe. */
public final class ProtobufPlaces {
    private final Set<String> descriptions = new TreeSet<>();

    /**
     * Adds the messages in a type, each under the record component that holds it.
     *
     * @param root the kind and the versioned name of the value, such as {@code event:Added@2}
     */
    public void add(String root, JavaType type) {
        addIn(root, type);
        SchemaDescriber.contains(
                type,
                part -> {
                    if (Converters.find(part) == null && Component.isRecordLike(part.getRawClass())) {
                        String owner = part.equals(type) ? "" : WireNames.nameOf(part.getRawClass());
                        Component.listOf(part.getRawClass())
                                .forEach(component -> addIn(
                                        root + "/" + owner + "." + WireNames.nameOf(component),
                                        component.resolveType(part)));
                    }
                    return false;
                },
                new HashSet<>());
    }

    private void addIn(String place, JavaType type) {
        Converter converter = SchemaDescriber.isScalar(type.getRawClass()) ? null : Converters.find(type);
        if (converter != null) {
            converter.describeMessage(place, descriptions);
            addIn(place, converter.supportedType(type));
        } else if (type.getContentType() != null) {
            addIn(place, type.getContentType());
        }
    }

    public List<String> toLines(String typeName) {
        return descriptions.stream()
                .map(description -> ProtobufSchema.lineOf(typeName, description))
                .toList();
    }
}
