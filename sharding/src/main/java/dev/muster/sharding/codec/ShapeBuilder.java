package dev.muster.sharding.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.sharding.schema.ValueShape;
import dev.muster.sharding.schema.ValueShape.Scalar;
import java.lang.annotation.Annotation;
import java.lang.invoke.MethodType;
import java.lang.reflect.AnnotatedArrayType;
import java.lang.reflect.AnnotatedParameterizedType;
import java.lang.reflect.AnnotatedType;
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
import org.jspecify.annotations.Nullable;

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

    private final Map<JavaType, ValueShape> namedShapes = new HashMap<>();

    private ShapeBuilder() {}

    /**
     * Returns the shape of a type.
     *
     * @throws IllegalArgumentException if the type cannot be serialized
     */
    static ValueShape shapeOf(JavaType type, String location) {
        new SchemaDescriber("").describe(type, location);
        return new ShapeBuilder().build(type, null);
    }

    /** Builds a shape; {@code declared} is the type as written in a record, with its annotations, if that is known. */
    private ValueShape build(JavaType type, @Nullable AnnotatedType declared) {
        ValueShape shape = buildIgnoringAnnotations(type, declared);
        return declared != null && hasNullable(declared.getAnnotations()) ? orNull(shape) : shape;
    }

    private ValueShape buildIgnoringAnnotations(JavaType type, @Nullable AnnotatedType declared) {
        Class<?> raw = MethodType.methodType(type.getRawClass()).wrap().returnType();
        Scalar scalar = KotlinClass.isUnit(raw) ? Scalar.VOID : SCALARS.get(raw);
        JavaType wrapped = SchemaDescriber.wrappedType(type);
        if (scalar != null) {
            return scalar;
        } else if (TextValueCodecs.supportedTypes().contains(raw)) {
            return new ValueShape.Text(raw, TextValueCodecs.validatorOf(raw));
        } else if (wrapped != null) {
            ValueShape content = build(wrapped, lastTypeArgument(declared));
            return OptionalModule.isOptional(raw) ? orNull(content) : content;
        } else if (raw.isEnum()) {
            List<String> constants = Arrays.stream(raw.getEnumConstants())
                    .map(constant -> ((Enum<?>) constant).name())
                    .toList();
            return new ValueShape.Enumeration(WireNames.nameOf(raw), raw, constants);
        } else if (type.isMapLikeType()) {
            return new ValueShape.Dictionary(
                    build(type.getKeyType(), null), build(type.getContentType(), lastTypeArgument(declared)));
        } else if (type.isContainerType()) {
            return new ValueShape.Sequence(
                    build(type.getContentType(), lastTypeArgument(declared)), Set.class.isAssignableFrom(raw));
        }
        ValueShape known = namedShapes.get(type);
        return known != null ? known : Component.isRecordLike(raw) ? buildStruct(type) : buildUnion(type);
    }

    private ValueShape buildStruct(JavaType type) {
        Class<?> raw = type.getRawClass();
        Map<String, ValueShape.Property> properties = new LinkedHashMap<>();
        ValueShape struct = new ValueShape.Struct(WireNames.nameOf(raw), type.toCanonical(), properties);
        namedShapes.put(type, struct);
        for (Component component : Component.listOf(raw)) {
            Method accessor = component.accessor();
            ValueShape shape =
                    build(component.resolveType(type), accessor == null ? null : accessor.getAnnotatedReturnType());
            if (component.presence() == Component.Presence.NULLABLE
                    || (accessor != null && hasNullable(accessor.getAnnotations()))) {
                shape = orNull(shape);
            }
            boolean hasDefault = accessor == null && KotlinClass.of(raw).hasDefault(properties.size());
            properties.put(WireNames.nameOf(component), new ValueShape.Property(shape, hasDefault));
        }
        return struct;
    }

    private ValueShape buildUnion(JavaType type) {
        Map<String, ValueShape> variants = new LinkedHashMap<>();
        ValueShape union = new ValueShape.Union(WireNames.nameOf(type.getRawClass()), type.toCanonical(), variants);
        namedShapes.put(type, union);
        for (Class<?> leaf : WireNames.leafSubtypes(type.getRawClass())) {
            variants.put(
                    WireNames.nameOf(leaf), build(WireCodec.typeFactory().constructSpecializedType(type, leaf), null));
        }
        return union;
    }

    /** Returns the declaration of an array's or collection's element, a map's value or an optional's content. */
    private static @Nullable AnnotatedType lastTypeArgument(@Nullable AnnotatedType declared) {
        if (declared instanceof AnnotatedParameterizedType generic) {
            AnnotatedType[] arguments = generic.getAnnotatedActualTypeArguments();
            return arguments.length == 0 ? null : arguments[arguments.length - 1];
        }
        return declared instanceof AnnotatedArrayType array ? array.getAnnotatedGenericComponentType() : null;
    }

    private static boolean hasNullable(Annotation[] annotations) {
        return Arrays.stream(annotations)
                .anyMatch(annotation ->
                        annotation.annotationType().getSimpleName().equals("Nullable"));
    }

    private static ValueShape orNull(ValueShape shape) {
        return shape instanceof ValueShape.OrNull ? shape : new ValueShape.OrNull(shape);
    }
}
