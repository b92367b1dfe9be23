package dev.muster.entityapi.codec;

import dev.muster.entityapi.classfile.RecordCode;
import dev.muster.entityapi.schema.ValueShape;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/** Reduces a stored shape to its {@link ExposedProperties}, for the validation of JSON and for OpenAPI. */
public final class ExposedShapes {
    private final JsonDirection direction;
    private final Map<Use, ValueShape> reduced = new HashMap<>();

    private record Use(ValueShape stored, NameFilter filter) {}

    private ExposedShapes(JsonDirection direction) {
        this.direction = direction;
    }

    public static ValueShape of(ValueShape stored, JsonDirection direction) {
        return new ExposedShapes(direction).reduce(stored, NameFilter.NONE);
    }

    private ValueShape reduce(ValueShape shape, NameFilter filter) {
        ValueShape known = reduced.get(new Use(shape, filter));
        if (known != null) {
            return known;
        } else if (shape instanceof ValueShape.OrNull nullable) {
            return new ValueShape.OrNull(reduce(nullable.value(), filter));
        } else if (shape instanceof ValueShape.Sequence sequence) {
            return new ValueShape.Sequence(reduce(sequence.element(), filter), sequence.isSet());
        } else if (shape instanceof ValueShape.Dictionary map) {
            return new ValueShape.Dictionary(reduce(map.key(), filter), reduce(map.value(), filter), filter::admits);
        } else if (shape instanceof ValueShape.Struct struct) {
            return reduceStruct(struct, filter);
        } else if (shape instanceof ValueShape.Union union) {
            Map<String, ValueShape> variants = new LinkedHashMap<>();
            ValueShape result = new ValueShape.Union(union.name(), identify(union.javaType(), filter), variants);
            reduced.put(new Use(shape, filter), result);
            union.variants().forEach((name, variant) -> variants.put(name, reduce(variant, filter)));
            return result;
        } else if (shape instanceof ValueShape.Enumeration choice) {
            UnusedAnnotations.requireNone(choice.type(), direction);
        }
        return shape;
    }

    private ValueShape reduceStruct(ValueShape.Struct struct, NameFilter filter) {
        Map<String, ValueShape.Property> exposed = new LinkedHashMap<>();
        Map<String, ValueShape.Property> hidden = new LinkedHashMap<>();
        ValueShape result = new ValueShape.Struct(
                struct.name(), identify(struct.javaType(), filter), struct.type(), exposed, hidden);
        reduced.put(new Use(struct, filter), result);
        struct.properties().forEach((name, property) -> {
            NameFilter inner = ExposedProperties.of(struct.type(), direction).enter(name, filter);
            if (inner == null) {
                hidden.put(name, hide(struct.type(), property));
            } else {
                exposed.put(name, new ValueShape.Property(reduce(property.shape(), inner), property.hasDefault()));
            }
        });
        return result;
    }

    /** Java has a default for everything, but the constructor of a record often copies its collections. */
    private static ValueShape.Property hide(Class<?> owner, ValueShape.Property property) {
        boolean isCollection =
                property.shape() instanceof ValueShape.Sequence || property.shape() instanceof ValueShape.Dictionary;
        return (owner.isRecord() && isCollection && !RecordCode.isPlain(owner))
                        || !KotlinMetadata.of(owner).parameters().isEmpty()
                ? property
                : new ValueShape.Property(property.shape(), true);
    }

    /** A filtered use of a class needs its own schema, whose name must not reveal the hidden names. */
    private static String identify(String javaType, NameFilter filter) {
        return filter.equals(NameFilter.NONE)
                ? javaType
                : javaType + " " + Integer.toHexString((filter.ignored() + "/" + filter.included()).hashCode());
    }
}
