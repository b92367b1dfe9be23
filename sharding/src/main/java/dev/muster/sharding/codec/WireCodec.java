package dev.muster.sharding.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.AccessorNamingStrategy;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.DefaultAccessorNamingStrategy;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.introspect.VisibilityChecker;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Values of known types as CBOR. Members of sealed families carry their wire name in the property {@code @type}; class names
 * never travel, and Jackson's own annotations are ignored, so that no user class can widen what may be read.
 *
 * <p>A {@link TypeCodec} does the work for one type.
 */
public final class WireCodec {
    /** How many bytes a value may have, as a message or in the store. */
    public static final int MAX_VALUE_BYTES = 16 << 20;

    /** How deep a value may be nested. */
    static final int MAX_NESTING_DEPTH = 100;

    /** How many characters the key of a map may have. */
    public static final int MAX_KEY_CHARS = 50_000;

    static final ObjectMapper MAPPER = createMapper();

    private WireCodec() {}

    private record WarmUpSample(long number, String text, List<String> more) {}

    /** Loads the hundreds of classes that the first value needs, so that the first request does not wait for them. */
    public static void warmUp() {
        TypeCodec codec = TypeCodec.of(WarmUpSample.class);
        codec.decodeStrict(codec.encode(new WarmUpSample(0, "", List.of())));
    }

    static TypeFactory typeFactory() {
        return MAPPER.getTypeFactory();
    }

    /**
     * The name and the version of a type that is in no protocol.
     *
     * @throws IllegalArgumentException if it is not made of what may be stored
     */
    public static String versionedTypeName(Class<?> type) {
        String name = new SchemaDescriber("").describe(typeFactory().constructType(type), WireNames.displayName(type));
        return WireNames.versionOf(type) == 1 ? name : name + " version " + WireNames.versionOf(type);
    }

    /** An encoded value as a tree, to look into it without its types. */
    public static JsonNode readTree(byte[] bytes) {
        try {
            return MAPPER.readTree(bytes);
        } catch (IOException failure) {
            throw new UnserializableMessage("an encoded value cannot be read: " + failure.getMessage(), failure);
        }
    }

    /** A tree as it came from {@link #readTree}, or changed since. */
    static Cbor encodeTree(JsonNode tree) {
        try {
            return new Cbor(MAPPER.writeValueAsBytes(tree));
        } catch (JsonProcessingException failure) {
            throw new UnserializableMessage("a value cannot be encoded: " + failure.getOriginalMessage(), failure);
        }
    }

    private static ObjectMapper createMapper() {
        CBORFactory factory = CBORFactory.builder()
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxNestingDepth(MAX_NESTING_DEPTH)
                        .maxNameLength(MAX_KEY_CHARS)
                        .maxStringLength(MAX_VALUE_BYTES)
                        .build())
                .streamWriteConstraints(StreamWriteConstraints.builder()
                        .maxNestingDepth(MAX_NESTING_DEPTH)
                        .build())
                .build();
        SimpleModule values = new SimpleModule("muster-values");
        ExactNumberDeserializer.registerAll(values);
        TextValueCodecs.registerAll(values);
        values.addAbstractTypeMapping(Set.class, LinkedHashSet.class); // in the order in which it was sent
        ObjectMapper mapper = new ObjectMapper(factory);
        mapper.configure(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES, false);
        mapper.registerModule(values);
        mapper.registerModule(new OptionalModule());
        mapper.registerModule(new KotlinModule());
        mapper.getSerializerProvider().setNullKeySerializer(new NullKeyRejector());
        mapper.setAnnotationIntrospector(new WireIntrospector());
        mapper.setAccessorNaming(new ComponentOnlyNaming());
        mapper.disable(SerializationFeature.FAIL_ON_EMPTY_BEANS);
        mapper.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        mapper.enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        mapper.enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS);
        mapper.disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT); // in arrays; ExactNumbers takes care of the rest
        mapper.coercionConfigDefaults().setCoercion(CoercionInputShape.EmptyString, CoercionAction.Fail);
        return mapper;
    }

    /** Refuses a map with a null key in words that its author understands. */
    private static final class NullKeyRejector extends StdSerializer<Object> {
        NullKeyRejector() {
            super(Object.class);
        }

        @Override
        public void serialize(Object key, JsonGenerator generator, SerializerProvider provider) throws IOException {
            throw JsonMappingException.from(generator, "a map in it has null for a key");
        }
    }

    /** A record is its components: what else it has a {@code getX()} or {@code isX()} for would take the place of {@code x()}. */
    private static final class ComponentOnlyNaming extends DefaultAccessorNamingStrategy.Provider {
        private static final long serialVersionUID = 1L;

        @Override
        public AccessorNamingStrategy forRecord(MapperConfig<?> config, AnnotatedClass type) {
            return new DefaultAccessorNamingStrategy.RecordNaming(config, type) {
                @Override
                public @Nullable String findNameForRegularGetter(AnnotatedMethod method, String name) {
                    return _fieldNames.contains(name) ? name : null;
                }

                @Override
                public @Nullable String findNameForIsGetter(AnnotatedMethod method, String name) {
                    return null;
                }
            };
        }
    }

    /** Tells Jackson the families of sealed interfaces, and the names that {@link Wire} states, and nothing else. */
    private static final class WireIntrospector extends NopAnnotationIntrospector {
        private static final JsonTypeInfo.Value TYPE_PROPERTY = JsonTypeInfo.Value.construct(
                JsonTypeInfo.Id.NAME, JsonTypeInfo.As.PROPERTY, "@type", null, false, true);

        @Override
        public @Nullable TypeResolverBuilder<?> findTypeResolver(
                MapperConfig<?> config, AnnotatedClass annotated, JavaType baseType) {
            return WireNames.isSealedHierarchy(annotated.getRawType())
                    ? new StdTypeResolverBuilder().init(TYPE_PROPERTY, null)
                    : null;
        }

        @Override
        public @Nullable List<NamedType> findSubtypes(Annotated annotated) {
            return WireNames.isSealedHierarchy(annotated.getRawType())
                    ? WireNames.leafSubtypes(annotated.getRawType()).stream()
                            .map(leaf -> new NamedType(leaf, WireNames.nameOf(leaf)))
                            .toList()
                    : null;
        }

        @Override
        public String findTypeName(AnnotatedClass annotated) {
            return WireNames.nameOf(annotated.getRawType());
        }

        /** A Kotlin class is written from the fields of its components, which are named below, and never from a getter. */
        @Override
        public VisibilityChecker<?> findAutoDetectVisibility(AnnotatedClass annotated, VisibilityChecker<?> checker) {
            return KotlinClass.isDataClassOrObject(annotated.getRawType())
                    ? checker.with(JsonAutoDetect.Visibility.NONE)
                    : checker;
        }

        @Override
        public @Nullable PropertyName findNameForSerialization(Annotated annotated) {
            if (annotated instanceof AnnotatedField field
                    && KotlinClass.isDataClassOrObject(field.getDeclaringClass())) {
                return Component.listOf(field.getDeclaringClass()).stream()
                        .filter(component -> component.name().equals(field.getName()))
                        .findFirst()
                        .map(component -> PropertyName.construct(WireNames.nameOf(component)))
                        .orElse(null);
            }
            return findExplicitName(annotated);
        }

        @Override
        public @Nullable PropertyName findNameForDeserialization(Annotated annotated) {
            return findExplicitName(annotated);
        }

        /** The name that the code states for a component: Java keeps it at the component, which Jackson does not look at. */
        private static @Nullable PropertyName findExplicitName(Annotated annotated) {
            if (!(annotated instanceof AnnotatedMember member)
                    || !member.getDeclaringClass().isRecord()) {
                return null;
            }
            List<Component> components = Component.listOf(member.getDeclaringClass());
            if (annotated instanceof AnnotatedParameter parameter) {
                return parameter.getIndex() < components.size()
                        ? toPropertyName(components.get(parameter.getIndex()))
                        : null;
            }
            return components.stream()
                    .filter(component -> component.name().equals(member.getName()))
                    .findFirst()
                    .map(WireIntrospector::toPropertyName)
                    .orElse(null);
        }

        private static @Nullable PropertyName toPropertyName(Component component) {
            String name = component.explicitName();
            return name.isEmpty() ? null : PropertyName.construct(name);
        }
    }
}
