package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.entityapi.schema.ValueShape.Scalar;
import java.lang.invoke.MethodType;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** Builds the {@link ValueShape} of a type that {@link SchemaDescriber} accepts. */
final class ShapeBuilder {
    private static final Map<Class<?>, Scalar> SCALARS = Map.ofEntries(
            Map.entry(Void.class, Scalar.VOID),
            Map.entry(Boolean.class, Scalar.BOOLEAN),
            Map.entry(Byte.class, Scalar.BYTE),
            Map.entry(Short.class, Scalar.SHORT),
            Map.entry(Integer.class, Scalar.INT),
            Map.entry(Long.class, Scalar.LONG),
            Map.entry(BigInteger.class, Scalar.BIG_INTEGER),
            Map.entry(Float.class, Scalar.FLOAT),
            Map.entry(Double.class, Scalar.DOUBLE),
            Map.entry(BigDecimal.class, Scalar.BIG_DECIMAL),
            Map.entry(Character.class, Scalar.CHARACTER),
            Map.entry(String.class, Scalar.STRING),
            Map.entry(char[].class, Scalar.STRING),
            Map.entry(UUID.class, Scalar.UUID),
            Map.entry(byte[].class, Scalar.BYTES));

    private final Map<String, ValueShape> namedShapes = new HashMap<>();

    private ShapeBuilder() {}

    /**
     * Returns the shape of a type.
     *
     * @throws IllegalArgumentException if the type cannot be serialized
     */
    static ValueShape shapeOf(JavaType type, String location) {
        new SchemaDescriber("").describe(type, location);
        return new ShapeBuilder().build(type, Nullability.NONE);
    }

    private ValueShape build(JavaType type, Nullability declared) {
        ValueShape shape = buildNonNull(type, declared);
        return declared.isNullable() ? orNull(shape) : shape;
    }

    private ValueShape buildNonNull(JavaType type, Nullability declared) {
        Class<?> raw = MethodType.methodType(type.getRawClass()).wrap().returnType();
        Scalar scalar = KotlinClass.isUnit(raw) ? Scalar.VOID : SCALARS.get(raw);
        JavaType wrapped = SchemaDescriber.wrappedType(type);
        Converter converter = Converters.find(type);
        if (scalar != null) {
            return scalar;
        } else if (TextValueCodecs.supportedTypes().contains(raw)) {
            return new ValueShape.Text(raw, TextValueCodecs.parserOf(raw));
        } else if (converter instanceof JsonNodeConverter) {
            return Scalar.JSON;
        } else if (converter instanceof MapEntries entries) {
            return new ValueShape.Sequence(buildNonNull(entries.entryType(), declared), true);
        } else if (converter != null && !(converter instanceof KotlinValueClass)) {
            return buildNonNull(converter.supportedType(type), declared);
        } else if (wrapped != null) {
            ValueShape content = build(wrapped, declared.content());
            return OptionalModule.isOptional(raw) ? orNull(content) : content;
        } else if (raw.isEnum()) {
            List<String> constants = Arrays.stream(raw.getEnumConstants())
                    .map(constant -> ((Enum<?>) constant).name())
                    .toList();
            return new ValueShape.Enumeration(WireNames.nameOf(raw), raw, constants);
        } else if (type.isMapLikeType()) {
            return new ValueShape.Dictionary(
                    build(type.getKeyType(), Nullability.NONE), build(type.getContentType(), declared.content()));
        } else if (type.isContainerType()) {
            return new ValueShape.Sequence(
                    build(type.getContentType(), declared.content()), Set.class.isAssignableFrom(raw));
        }
        String identity = type.toCanonical() + declared.describeArguments();
        ValueShape known = namedShapes.get(identity);
        if (known != null) {
            return known;
        }
        return Component.isRecordLike(raw)
                ? buildStruct(type, declared, identity)
                : buildUnion(type, declared, identity);
    }

    private ValueShape buildStruct(JavaType type, Nullability declared, String identity) {
        Class<?> raw = type.getRawClass();
        Map<String, ValueShape.Property> properties = new LinkedHashMap<>();
        ValueShape struct = new ValueShape.Struct(WireNames.nameOf(raw), identity, raw, properties, Map.of());
        namedShapes.put(identity, struct);
        for (Component component : Component.listOf(raw)) {
            Method accessor = component.accessor();
            JavaType componentType = component.resolveType(type);
            ValueShape.Property property;
            if (BeanClass.isBean(raw)) {
                ValueShape shape = build(componentType, Nullability.NONE);
                property = new ValueShape.Property(
                        componentType.isPrimitive() ? shape : orNull(shape),
                        BeanClass.of(raw).hasDefault(properties.size()));
            } else if (accessor == null) {
                KotlinMetadata.Parameter parameter =
                        KotlinMetadata.of(raw).parameters().get(properties.size());
                property = new ValueShape.Property(
                        build(componentType, parameter.nullability().resolve(declared)), parameter.hasDefault());
            } else {
                ValueShape shape = build(
                        componentType,
                        Nullability.of(accessor.getAnnotatedReturnType()).resolve(declared));
                property = new ValueShape.Property(
                        Nullability.hasNullable(accessor.getAnnotations()) ? orNull(shape) : shape, false);
            }
            properties.put(WireNames.nameOf(component), property);
        }
        return struct;
    }

    /** A generic subtype passes the type parameters of the sealed type on unchanged. */
    private ValueShape buildUnion(JavaType type, Nullability declared, String identity) {
        Map<String, ValueShape> variants = new LinkedHashMap<>();
        ValueShape union = new ValueShape.Union(WireNames.nameOf(type.getRawClass()), identity, variants);
        namedShapes.put(identity, union);
        for (Class<?> leaf : WireNames.leafSubtypes(type.getRawClass())) {
            variants.put(
                    WireNames.nameOf(leaf),
                    buildNonNull(
                            WireCodec.typeFactory().constructSpecializedType(type, leaf),
                            leaf.getTypeParameters().length == 0 ? Nullability.NONE : declared));
        }
        return union;
    }

    private static ValueShape orNull(ValueShape shape) {
        return shape instanceof ValueShape.OrNull ? shape : new ValueShape.OrNull(shape);
    }
}
