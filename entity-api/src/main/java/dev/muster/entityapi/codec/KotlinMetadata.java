package dev.muster.entityapi.codec;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The information about a Kotlin class that Java reflection lacks, parsed from its {@code kotlin.Metadata} annotation
 * without a Kotlin library.
 *
 * <p>The annotation's {@code d1} holds two Protocol Buffers messages, one byte per character: a length-prefixed
 * description of the string table, and the class. Names are indexes into {@code d2}. The field numbers and flags below
 * come from {@code metadata.proto} in the Kotlin compiler. They are stable, because every compiler must read libraries
 * that earlier compilers built.
 *
 * @param parameters the parameters of the primary constructor
 * @param sealedSubclasses the binary names of the subclasses; the JVM's own list exists only in classes compiled for
 *     Java 17 or later
 */
record KotlinMetadata(Kind kind, List<Parameter> parameters, List<String> sealedSubclasses) {
    private static final int CLASS_FLAGS = 1;
    private static final int CLASS_TYPE_PARAMETER = 5;
    private static final int CLASS_CONSTRUCTOR = 8;
    private static final int CLASS_SEALED_SUBCLASS = 16;
    private static final int CLASS_TYPE_TABLE = 30;
    private static final int TYPE_TABLE_TYPE = 1;
    private static final int CONSTRUCTOR_FLAGS = 1;
    private static final int CONSTRUCTOR_PARAMETER = 2;
    private static final int PARAMETER_FLAGS = 1;
    private static final int PARAMETER_NAME = 2;
    private static final int PARAMETER_TYPE = 3;
    private static final int PARAMETER_TYPE_ID = 5;
    private static final int TYPE_ARGUMENT = 2;
    private static final int TYPE_NULLABLE = 3;
    private static final int TYPE_CLASS_NAME = 6;
    private static final int TYPE_PARAMETER_REFERENCE = 7;
    private static final int TYPE_PARAMETER_ID = 1;
    private static final int ARGUMENT_TYPE = 2;
    private static final int ARGUMENT_TYPE_ID = 3;

    // Absent flags are read as 0. They have a default value, but it sets none of these bits.
    private static final int MODALITY_MASK = 3 << 4;
    private static final int MODALITY_SEALED = 3 << 4;
    private static final int CLASS_KIND_MASK = 7 << 6;
    private static final int CLASS_KIND_ENUM = 2 << 6;
    private static final int CLASS_KIND_OBJECT = 5 << 6;
    private static final int IS_DATA = 1 << 10;
    private static final int IS_VALUE = 1 << 13;
    private static final int IS_SECONDARY_CONSTRUCTOR = 1 << 4;
    private static final int HAS_DEFAULT = 1 << 1;

    private static final KotlinMetadata JAVA = new KotlinMetadata(Kind.JAVA, List.of(), List.of());

    private static final ClassValue<KotlinMetadata> CACHE = new ClassValue<>() {
        @Override
        protected KotlinMetadata computeValue(Class<?> type) {
            return findAnnotation(type)
                    .filter(annotation -> !type.isRecord())
                    .map(annotation -> parseAnnotation(type, annotation))
                    .orElse(JAVA);
        }
    };

    enum Kind {
        /** Not compiled from Kotlin, or compiled to a record by {@code @JvmRecord}. */
        JAVA,
        DATA_CLASS,
        OBJECT,
        VALUE_CLASS,
        SEALED,
        OTHER
    }

    /**
     * A constructor parameter.
     *
     * @param className the binary name of its declared class; empty for a built-in type or a type parameter
     * @param isNullable also true for a type parameter, whose argument may be nullable
     */
    record Parameter(String name, String className, boolean isNullable, boolean hasDefault, Nullability nullability) {}

    static KotlinMetadata of(Class<?> type) {
        return CACHE.get(type);
    }

    /** Loads a class that the metadata of {@code owner} names; empty for a type that exists only in Kotlin source. */
    static Optional<Class<?>> loadClass(String className, Class<?> owner) {
        try {
            return Optional.of(Class.forName(className, false, owner.getClassLoader()));
        } catch (ClassNotFoundException builtIn) {
            return Optional.empty();
        }
    }

    /** Returns whether the primary constructor of a Kotlin class, which may be a record, accepts null for a name. */
    static boolean hasNullableParameter(Class<?> type, String name) {
        try {
            return findAnnotation(type).stream()
                    .flatMap(annotation -> parseAnnotation(type, annotation).parameters().stream())
                    .anyMatch(parameter -> parameter.name().equals(name) && parameter.isNullable());
        } catch (IllegalArgumentException unreadable) {
            return true; // A record works without its metadata.
        }
    }

    private static Optional<Annotation> findAnnotation(Class<?> type) {
        return Stream.of(type.getDeclaredAnnotations())
                .filter(annotation -> annotation.annotationType().getName().equals("kotlin.Metadata"))
                .findFirst();
    }

    private static KotlinMetadata parseAnnotation(Class<?> type, Annotation annotation) {
        try {
            String data = String.join("", (String[]) readAnnotationElement(annotation, "d1"));
            boolean isClass = readAnnotationElement(annotation, "k").equals(1);
            if (!isClass || !data.startsWith("\0")) {
                return new KotlinMetadata(Kind.OTHER, List.of(), List.of());
            }
            ByteArrayInputStream in = new ByteArrayInputStream(data.substring(1).getBytes(StandardCharsets.ISO_8859_1));
            KotlinMetadataMessage.skipDelimited(in);
            return parse(KotlinMetadataMessage.parse(in), (String[]) readAnnotationElement(annotation, "d2"));
        } catch (IOException | ReflectiveOperationException | IndexOutOfBoundsException unreadable) {
            throw new IllegalArgumentException(
                    "Failed to read the Kotlin metadata of " + type.getName() + "; annotate the class with @JvmRecord",
                    unreadable);
        }
    }

    private static Object readAnnotationElement(Annotation annotation, String name)
            throws ReflectiveOperationException {
        return annotation.annotationType().getMethod(name).invoke(annotation);
    }

    private static KotlinMetadata parse(KotlinMetadataMessage type, String[] strings) throws IOException {
        List<Parameter> parameters = new ArrayList<>();
        for (KotlinMetadataMessage constructor : type.readMessages(CLASS_CONSTRUCTOR)) {
            if ((constructor.readInt(CONSTRUCTOR_FLAGS) & IS_SECONDARY_CONSTRUCTOR) == 0) {
                for (KotlinMetadataMessage parameter : constructor.readMessages(CONSTRUCTOR_PARAMETER)) {
                    parameters.add(parseParameter(parameter, type, strings));
                }
            }
        }
        List<String> subclasses = new ArrayList<>();
        for (int index : type.readPackedInts(CLASS_SEALED_SUBCLASS)) {
            subclasses.add(toBinaryName(strings[index]));
        }
        return new KotlinMetadata(
                parseKind(type.readInt(CLASS_FLAGS)), List.copyOf(parameters), List.copyOf(subclasses));
    }

    private static Kind parseKind(int flags) {
        int classKind = flags & CLASS_KIND_MASK;
        if (classKind == CLASS_KIND_OBJECT) {
            return Kind.OBJECT;
        } else if ((flags & IS_DATA) != 0) {
            return Kind.DATA_CLASS;
        } else if ((flags & IS_VALUE) != 0) {
            return Kind.VALUE_CLASS;
        }
        return (flags & MODALITY_MASK) == MODALITY_SEALED && classKind != CLASS_KIND_ENUM ? Kind.SEALED : Kind.OTHER;
    }

    private static Parameter parseParameter(
            KotlinMetadataMessage parameter, KotlinMetadataMessage owner, String[] strings) throws IOException {
        KotlinMetadataMessage type = readType(parameter, PARAMETER_TYPE, PARAMETER_TYPE_ID, owner);
        boolean isClass = type.hasField(TYPE_CLASS_NAME);
        return new Parameter(
                strings[parameter.readInt(PARAMETER_NAME)],
                isClass ? toBinaryName(strings[type.readInt(TYPE_CLASS_NAME)]) : "",
                !isClass || type.readInt(TYPE_NULLABLE) != 0,
                (parameter.readInt(PARAMETER_FLAGS) & HAS_DEFAULT) != 0,
                parseNullability(type, owner));
    }

    /** A type is either stored in place or referenced by its index in the class's type table. */
    private static KotlinMetadataMessage readType(
            KotlinMetadataMessage message, int typeField, int idField, KotlinMetadataMessage owner) throws IOException {
        return message.hasField(typeField)
                ? message.readMessages(typeField).get(0)
                : owner.readMessages(CLASS_TYPE_TABLE)
                        .get(0)
                        .readMessages(TYPE_TABLE_TYPE)
                        .get(message.readInt(idField));
    }

    private static Nullability parseNullability(KotlinMetadataMessage type, KotlinMetadataMessage owner)
            throws IOException {
        List<Nullability> arguments = new ArrayList<>();
        for (KotlinMetadataMessage argument : type.readMessages(TYPE_ARGUMENT)) {
            boolean isStar = !argument.hasField(ARGUMENT_TYPE) && !argument.hasField(ARGUMENT_TYPE_ID);
            arguments.add(
                    isStar
                            ? Nullability.NONE
                            : parseNullability(readType(argument, ARGUMENT_TYPE, ARGUMENT_TYPE_ID, owner), owner));
        }
        int typeParameter = type.hasField(TYPE_PARAMETER_REFERENCE)
                ? owner.readMessages(CLASS_TYPE_PARAMETER).stream()
                        .map(parameter -> parameter.readInt(TYPE_PARAMETER_ID))
                        .toList()
                        .indexOf(type.readInt(TYPE_PARAMETER_REFERENCE))
                : -1;
        return new Nullability(type.readInt(TYPE_NULLABLE) != 0, List.copyOf(arguments), typeParameter);
    }

    /** Converts {@code La/Outer$Inner;} or {@code a/Outer.Inner} to {@code a.Outer$Inner}. */
    private static String toBinaryName(String name) {
        String path = name.endsWith(";") ? name.substring(1, name.length() - 1) : name;
        return path.replace('.', '$').replace('/', '.');
    }
}
