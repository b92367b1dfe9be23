package dev.muster.entityapi.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.cfg.SerializerFactoryConfig;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.deser.std.JsonNodeDeserializer;
import com.fasterxml.jackson.databind.introspect.AccessorNamingStrategy;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.AnnotationMap;
import com.fasterxml.jackson.databind.introspect.DefaultAccessorNamingStrategy;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import com.fasterxml.jackson.databind.introspect.TypeResolutionContext;
import com.fasterxml.jackson.databind.introspect.VisibilityChecker;
import com.fasterxml.jackson.databind.jsontype.NamedType;
import com.fasterxml.jackson.databind.jsontype.TypeResolverBuilder;
import com.fasterxml.jackson.databind.jsontype.impl.StdTypeResolverBuilder;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerBuilder;
import com.fasterxml.jackson.databind.ser.BeanSerializerFactory;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.PropertyBuilder;
import com.fasterxml.jackson.databind.ser.SerializerFactory;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.util.SimpleBeanPropertyDefinition;
import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Configures the Jackson mapper that encodes values of statically known types as CBOR. Subtypes of sealed types carry
 * their wire name in the {@code "@type"} property. Class names are never written and Jackson's own annotations are
 * ignored, so a user class cannot widen the set of types that may be deserialized.
 *
 * <p>Use a {@link TypeCodec} to encode and decode the values of one type.
 */
public final class WireCodec {
    /** The maximum size of an encoded value, as a message or in the store. */
    public static final int MAX_VALUE_BYTES = 16 << 20;

    static final int MAX_NESTING_DEPTH = 100;

    /** The maximum length of a map key. The CBOR parser counts it in bytes of UTF-8. */
    public static final int MAX_KEY_CHARS = 50_000;

    /** For trees and tokens only. It must never see an application's class; {@link Mappers} explains why. */
    static final ObjectMapper MAPPER = createMapper();

    private static final TypeFactory TYPES = MAPPER.getTypeFactory().withCache(new TypeCache());

    private WireCodec() {}

    private record WarmUpSample(long number, String text, List<String> more) {}

    /**
     * Loads the hundreds of classes that Jackson needs for its first value, so that the first request does not wait for
     * them.
     */
    public static void warmUp() {
        TypeCodec codec = TypeCodec.of(WarmUpSample.class);
        codec.decodeStrict(codec.encodeWithMarks(new WarmUpSample(0, "", List.of())));
    }

    /** Returns the failure of a value that is too large, with the same kind of cause as for the limits of the parser. */
    public static UnserializableMessage tooLarge(String message) {
        return new UnserializableMessage(message, new StreamConstraintsException(message));
    }

    public static TypeFactory typeFactory() {
        return TYPES;
    }

    /**
     * Validates a type that is not part of an entity protocol, and returns its name and version.
     *
     * @throws IllegalArgumentException if the type cannot be serialized
     */
    public static String versionedTypeName(Class<?> type) {
        String name = new SchemaDescriber("").describe(typeFactory().constructType(type), WireNames.displayName(type));
        return WireNames.versionOf(type) == 1 ? name : name + " version " + WireNames.versionOf(type);
    }

    /** Parses an encoded value into a tree, so that it can be inspected without its classes. */
    public static JsonNode readTree(byte[] bytes) {
        try {
            return MAPPER.readTree(bytes);
        } catch (IOException failure) {
            throw new UnserializableMessage("an encoded value cannot be read: " + failure.getMessage(), failure);
        }
    }

    /** Reads a part of an encoded value as a tree. The context's own method would expect an application's JSON text. */
    static JsonNode readTree(JsonParser in, DeserializationContext context) throws IOException {
        return JsonNodeDeserializer.getDeserializer(JsonNode.class).deserialize(in, context);
    }

    /** Returns a parser that reads an encoded value token by token. */
    public static JsonParser createParser(byte[] bytes) throws IOException {
        return MAPPER.createParser(bytes);
    }

    /** Returns a generator that encodes a value token by token. */
    public static JsonGenerator createGenerator(OutputStream out) throws IOException {
        return MAPPER.createGenerator(out);
    }

    /** Encodes a tree that {@link #readTree} returned, and that may have been modified since. */
    static Cbor encodeTree(JsonNode tree) {
        try {
            return new Cbor(MAPPER.writeValueAsBytes(tree));
        } catch (JsonProcessingException failure) {
            throw new UnserializableMessage("a value cannot be encoded: " + failure.getOriginalMessage(), failure);
        }
    }

    static ObjectMapper createMapper() {
        CBORFactory factory = CBORFactory.builder()
                .disable(
                        JsonFactory.Feature
                                .CANONICALIZE_FIELD_NAMES) // The keys of maps would flood the table of names.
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
        values.addAbstractTypeMapping(Set.class, LinkedHashSet.class); // preserves the sender's order
        ObjectMapper mapper = new ObjectMapper(factory);
        mapper.setSerializerFactory(new RecordsAsBeans(null));
        mapper.configure(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES, false);
        mapper.registerModule(values);
        mapper.registerModule(new OptionalModule());
        mapper.registerModule(new RecordModule());
        mapper.registerModule(new KotlinModule());
        mapper.getSerializerProvider().setNullKeySerializer(new NullKeyRejector());
        mapper.setAnnotationIntrospector(new WireIntrospector());
        mapper.setAccessorNaming(new ComponentOnlyNaming());
        mapper.disable(SerializationFeature.FAIL_ON_EMPTY_BEANS);
        mapper.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        mapper.enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        mapper.enable(DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS);
        // for array elements; ExactNumberDeserializer handles the rest
        mapper.disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT);
        mapper.coercionConfigDefaults().setCoercion(CoercionInputShape.EmptyString, CoercionAction.Fail);
        return mapper;
    }

    /** It is registered before the {@link KotlinModule}, so that the latter takes precedence for {@code Unit}. */
    private static final class RecordModule extends SimpleModule {
        private static final long serialVersionUID = 1L;

        @Override
        public void setupModule(SetupContext context) {
            context.addBeanSerializerModifier(new InitialNotes.HeaderModifier());
            context.addDeserializers(new Deserializers.Base() {
                @Override
                public @Nullable JsonDeserializer<?> findBeanDeserializer(
                        JavaType type, DeserializationConfig config, BeanDescription description) {
                    return Component.isRecordLike(type.getRawClass()) ? new RecordDeserializer(type) : null;
                }
            });
        }
    }

    /** Writes the components of a record or a bean even if it implements an interface for which Jackson has a format. */
    private static final class RecordsAsBeans extends BeanSerializerFactory {
        private static final long serialVersionUID = 1L;

        RecordsAsBeans(@Nullable SerializerFactoryConfig config) {
            super(config);
        }

        @Override
        public SerializerFactory withConfig(SerializerFactoryConfig config) {
            return new RecordsAsBeans(config);
        }

        @Override
        protected JsonSerializer<?> _createSerializer2(
                SerializerProvider provider, JavaType type, BeanDescription bean, boolean isStatic)
                throws JsonMappingException {
            if (!(type.isRecordType() && type.isTypeOrSubTypeOf(Map.Entry.class))
                    && !BeanClass.isBean(type.getRawClass())) {
                // The serializer of the declared bean rejects an element of a subclass.
                boolean holdsBeans = type.getContentType() != null
                        && BeanClass.isBean(type.getContentType().getRawClass());
                return super._createSerializer2(provider, holdsBeans ? type.withStaticTyping() : type, bean, isStatic);
            }
            JsonSerializer<?> serializer = constructBeanOrAddOnSerializer(provider, type, bean, isStatic);
            for (BeanSerializerModifier modifier : _factoryConfig.serializerModifiers()) {
                serializer = modifier.modifySerializer(provider.getConfig(), bean, serializer);
            }
            return serializer;
        }

        @Override
        protected List<BeanPropertyWriter> findBeanProperties(
                SerializerProvider provider, BeanDescription bean, BeanSerializerBuilder builder)
                throws JsonMappingException {
            if (!BeanClass.isBean(bean.getBeanClass())) {
                return super.findBeanProperties(provider, bean, builder);
            }
            Map<Member, AnnotatedMember> members = new HashMap<>();
            bean.getClassInfo().memberMethods().forEach(method -> members.put(method.getMember(), method));
            bean.getClassInfo().fields().forEach(field -> members.put(field.getMember(), field));
            // Jackson does not list a field that a subclass hides.
            for (Field field : FieldComparison.instanceFieldsOf(bean.getBeanClass())) {
                TypeResolutionContext owner = new TypeResolutionContext.Basic(
                        provider.getTypeFactory(),
                        bean.getType().findSuperType(field.getDeclaringClass()).getBindings());
                members.putIfAbsent(field, new AnnotatedField(owner, field, new AnnotationMap()));
            }
            PropertyBuilder properties = constructPropertyBuilder(provider.getConfig(), bean);
            List<BeanPropertyWriter> writers = new ArrayList<>();
            for (Component component : Component.listOf(bean.getBeanClass())) {
                // A caller gets what the getter returns, which may be less than the stored field.
                AnnotatedMember getter = provider.getAttribute(JsonDirection.class) == JsonDirection.REPLY
                        ? ExposedProperties.findAccessor(bean.getBeanClass(), component.name())
                        : null;
                AnnotatedMember reader =
                        Objects.requireNonNull(members.get(getter == null ? component.reader() : getter.getMember()));
                writers.add(_constructWriter(
                        provider,
                        SimpleBeanPropertyDefinition.construct(
                                provider.getConfig(), reader, PropertyName.construct(component.name())),
                        properties,
                        false,
                        reader));
            }
            return writers;
        }
    }

    /** Rejects a null map key with a clearer message than Jackson's. */
    private static final class NullKeyRejector extends StdSerializer<Object> {
        NullKeyRejector() {
            super(Object.class);
        }

        @Override
        public void serialize(Object key, JsonGenerator generator, SerializerProvider provider) throws IOException {
            throw JsonMappingException.from(generator, "a map in it has null for a key");
        }
    }

    /**
     * Restricts the properties of a record to its components. Otherwise, an additional {@code getX()} or {@code isX()}
     * method would take the place of {@code x()}.
     */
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

    /**
     * Supplies Jackson with the subtypes of sealed types and the names from {@link Wire}, and ignores all other
     * annotations.
     */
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

        /**
         * A Kotlin class is encoded from the fields of its components, which the next method names, and never from
         * getters. The properties of a bean are not detected either.
         */
        @Override
        public VisibilityChecker<?> findAutoDetectVisibility(AnnotatedClass annotated, VisibilityChecker<?> checker) {
            return KotlinClass.isDataClassOrObject(annotated.getRawType()) || BeanClass.isBean(annotated.getRawType())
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

        /**
         * Returns the {@link Wire} name of a component. Java keeps the annotation on the record component, which
         * Jackson does not inspect.
         */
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

    /** Returns whether a type is {@code Optional} or one of its primitive variants. */
    public static boolean isOptional(JavaType type) {
        return OptionalModule.isOptional(type.getRawClass());
    }
}
