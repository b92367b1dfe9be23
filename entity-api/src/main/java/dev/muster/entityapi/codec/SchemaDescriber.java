package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.schema.DeclaredChange;
import dev.muster.entityapi.schema.Namesakes;
import java.lang.invoke.MethodType;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that types can be serialized, and describes them in protocol lines that are identical on all nodes with the
 * same types. It supports records, enums, sealed interfaces, lists, sets, maps, arrays and JDK value types. Kotlin data
 * classes, Kotlin objects and beans are described as records, and a class with a {@link Converter} as its supported type.
 *
 * <p>The descriptions are hashed, stored and compared between releases, so their format must not change.
 */
public final class SchemaDescriber {
    private static final Set<Class<?>> SCALAR_TYPES = union(
            TextValueCodecs.supportedTypes(),
            Boolean.class,
            Byte.class,
            Short.class,
            Integer.class,
            Long.class,
            Float.class,
            Double.class,
            Character.class,
            String.class,
            BigDecimal.class,
            BigInteger.class,
            UUID.class,
            Void.class);
    private static final Set<Class<?>> MAP_KEY_TYPES =
            union(TextValueCodecs.supportedTypes(), String.class, Integer.class, Long.class, UUID.class);
    private static final Set<Class<?>> SEQUENCE_TYPES =
            Set.of(List.class, Set.class, SortedSet.class, Collection.class);
    private static final Set<Class<?>> MAP_TYPES = Set.of(Map.class, SortedMap.class);
    /** These are described as their interfaces, so a release can change from one to the other. */
    private static final Map<Class<?>, Class<?>> INTERFACES = Map.ofEntries(
            Map.entry(ArrayList.class, List.class),
            Map.entry(LinkedList.class, List.class),
            Map.entry(HashSet.class, Set.class),
            Map.entry(LinkedHashSet.class, Set.class),
            Map.entry(EnumSet.class, Set.class),
            Map.entry(TreeSet.class, SortedSet.class),
            Map.entry(NavigableSet.class, SortedSet.class),
            Map.entry(HashMap.class, Map.class),
            Map.entry(LinkedHashMap.class, Map.class),
            Map.entry(EnumMap.class, Map.class),
            Map.entry(TreeMap.class, SortedMap.class),
            Map.entry(NavigableMap.class, SortedMap.class));

    private static final String SUPPORTED_TYPES_TEXT =
            "records, enums, sealed interfaces of these, arrays, Collection, List, Set, SortedSet, "
                    + "Map, SortedMap, Optional, OptionalInt, OptionalLong, OptionalDouble, primitive types, "
                    + joinSimpleNames(SCALAR_TYPES);

    private static final String REMEDY =
            "\nList each Conversion in a ConversionProvider, or use " + SUPPORTED_TYPES_TEXT;

    private final String entityTypeName;
    private final Set<JavaType> seen = new HashSet<>();
    /**
     * The converted types that are currently being described. They are described inline, so one that contains itself
     * would recurse forever, unless a record lies in between.
     */
    private Set<JavaType> conversionsInProgress = new HashSet<>();

    private final Set<String> problems = new LinkedHashSet<>();
    private boolean hasUnsupportedClass;
    /** The number of enclosing calls of {@link #collectProblems}. */
    private int depth;

    private final TreeSet<String> typeLines = new TreeSet<>();
    /** Enum lines that list the constants by {@code toString()}. The protocol hash uses these. */
    private final TreeSet<String> enumLinesByToString = new TreeSet<>();
    /** Enum lines that list the constants by {@code name()}, which is how they are encoded. */
    private final TreeSet<String> enumLinesByName = new TreeSet<>();

    private final TreeSet<String> explicitNames = new TreeSet<>();
    private final Set<Class<?>> classesWithDefaults = new LinkedHashSet<>();
    private final List<DeclaredChange> declaredChanges = new ArrayList<>();

    private final Function<Class<?>, List<Component>> componentsOf;
    private final Set<Class<?>> foundInComponents = new HashSet<>();
    private final Set<Class<?>> describedClasses = new HashSet<>();
    private final @Nullable Namesakes namesakes;
    private int recordDepth;

    public SchemaDescriber(String entityTypeName) {
        this(entityTypeName, Component::listOf, null);
    }

    /** Creates a describer whose texts have provisional numbers, apart from the {@link #hashedLines}. */
    public SchemaDescriber(String entityTypeName, Namesakes namesakes) {
        this(entityTypeName, Component::listOf, namesakes);
    }

    private SchemaDescriber(
            String entityTypeName, Function<Class<?>, List<Component>> componentsOf, @Nullable Namesakes namesakes) {
        this.namesakes = namesakes;
        this.entityTypeName = entityTypeName;
        this.componentsOf = componentsOf;
    }

    /** Returns a describer that needs no {@link BeanClass}, and so can decide which fields that class stores. */
    static SchemaDescriber withoutInternalFields() {
        return new SchemaDescriber("", BeanProperties::withoutInternalFields, null);
    }

    /** Returns whether a component of a described record can contain a class. */
    boolean hasFoundInComponent(Class<?> type) {
        return foundInComponents.stream().anyMatch(found -> found.isAssignableFrom(type));
    }

    /**
     * Returns whether values of a type that {@link #describe} accepts are deeply immutable, so that they can be shared
     * instead of copied. That holds for scalars, and for records and sealed types that contain only such values. A
     * mutable subclass of {@code BigDecimal} or {@code BigInteger} would break the contract of those classes, and is
     * not considered.
     */
    public static boolean isDeeplyImmutable(JavaType type) {
        return isDeeplyImmutable(type, new HashSet<>());
    }

    private static boolean isDeeplyImmutable(JavaType type, Set<JavaType> visited) {
        Class<?> raw = type.getRawClass();
        if (isScalar(raw) || raw.isEnum() || !visited.add(type)) {
            return true;
        }
        Converter converter = Converters.find(type);
        if (converter != null && !(converter instanceof KotlinValueClass)) {
            return false; // Nothing is known about the class, and its conversion must run for local calls too.
        }
        JavaType content = wrappedType(type);
        if (content != null) {
            return isDeeplyImmutable(content, visited);
        }
        if (Component.isRecordLike(raw)) {
            return Component.listOf(raw).stream()
                    .allMatch(component ->
                            !component.isMutable() && isDeeplyImmutable(component.resolveType(type), visited));
        }
        return isAbstractSealedType(raw)
                && WireNames.leafSubtypes(raw).stream()
                        .allMatch(leaf -> isDeeplyImmutable(
                                WireCodec.typeFactory().constructSpecializedType(type, leaf), visited));
    }

    static boolean containsBean(JavaType type) {
        return contains(
                type,
                part -> !isScalar(part.getRawClass())
                        && Converters.find(part) == null
                        && BeanClass.isBean(part.getRawClass()),
                new HashSet<>());
    }

    /** Returns whether a type, or any that it contains, matches. */
    static boolean contains(JavaType type, Predicate<JavaType> condition, Set<JavaType> visited) {
        Class<?> raw = type.getRawClass();
        if (raw.isEnum() || !visited.add(type)) {
            return false;
        } else if (condition.test(type)) {
            return true;
        } else if (isScalar(raw)) {
            return false;
        }
        Converter converter = Converters.find(type);
        if (converter != null) {
            return contains(converter.supportedType(type), condition, visited);
        } else if (type.getContentType() != null) {
            return contains(type.getContentType(), condition, visited)
                    || (type.getKeyType() != null && contains(type.getKeyType(), condition, visited));
        } else if (Component.isRecordLike(raw)) {
            return Component.listOf(raw).stream()
                    .anyMatch(component -> contains(component.resolveType(type), condition, visited));
        }
        return isAbstractSealedType(raw)
                && WireNames.leafSubtypes(raw).stream()
                        .anyMatch(leaf -> contains(
                                WireCodec.typeFactory().constructSpecializedType(type, leaf), condition, visited));
    }

    static boolean isScalar(Class<?> type) {
        return type.isPrimitive() || SCALAR_TYPES.contains(type);
    }

    /** Returns whether values of a class may occur without a conversion, so that a conversion would change their format. */
    static boolean overlapsBuiltInType(Class<?> type) {
        boolean isJdkContainer = type.getName().startsWith("java.")
                && (Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type));
        return isJdkContainer
                || type.isPrimitive()
                || type.isArray()
                || type.isEnum()
                || type.isRecord()
                || type == Record.class
                || type == Enum.class
                || type == Iterable.class
                || OptionalModule.isOptional(type)
                || KotlinClass.isDataClassOrObject(type)
                || KotlinValueClass.isValueClass(type)
                || SCALAR_TYPES.stream()
                        .anyMatch(scalar -> type.isAssignableFrom(scalar) || scalar.isAssignableFrom(type));
    }

    /** Returns whether the keys of a map that have this class are encoded as text. */
    static boolean isTextKey(Class<?> type) {
        return type.isEnum()
                || MAP_KEY_TYPES.contains(MethodType.methodType(type).wrap().returnType());
    }

    /** Returns whether a type is sealed and has no direct instances. */
    private static boolean isAbstractSealedType(Class<?> type) {
        return WireNames.isSealedHierarchy(type)
                && (type.isInterface() || KotlinMetadata.of(type).kind() == KotlinMetadata.Kind.SEALED);
    }

    /** Returns the type that an {@code Optional} or a Kotlin value class is encoded as; null for any other type. */
    static @Nullable JavaType wrappedType(JavaType type) {
        return KotlinValueClass.isValueClass(type.getRawClass())
                ? KotlinValueClass.of(type.getRawClass()).supportedType(type)
                : OptionalModule.valueTypeOf(type);
    }

    /**
     * Returns a hint to append to an error message about a Kotlin class that is not record-like; empty for a Java
     * class.
     */
    static String kotlinHint(Class<?> type) {
        return KotlinMetadata.of(type).kind() == KotlinMetadata.Kind.JAVA
                ? ""
                : "; in Kotlin, declare " + type.getSimpleName() + " as a data class or an object";
    }

    /** Returns a hint to append to an error message about a request or an event that is not record-like. */
    public static String recordHint(Class<?> type) {
        if (Converters.find(type) != null && !KotlinValueClass.isValueClass(type)) {
            return "; wrap it in a record with one component of the type " + type.getSimpleName();
        }
        return kotlinHint(type).isEmpty() && !Component.isRecordLike(type) && !Modifier.isAbstract(type.getModifiers())
                ? "; if it is a bean, annotate it with @WireBean"
                : kotlinHint(type);
    }

    /**
     * Returns one line for each record, enum and sealed type described so far, sorted, in the form that the protocol
     * hash uses.
     */
    public List<String> hashedLines() {
        return mergeWithTypeLines(enumLinesByToString, Namesakes::withoutNumbers);
    }

    /**
     * Returns the same lines as {@link #hashedLines}, but with enum constants listed by name, for comparison with other
     * releases.
     */
    public List<String> comparableLines() {
        return mergeWithTypeLines(enumLinesByName, line -> line);
    }

    private List<String> mergeWithTypeLines(Set<String> enumLines, UnaryOperator<String> format) {
        TreeSet<String> all = new TreeSet<>(enumLines);
        typeLines.forEach(line -> all.add(format.apply(line)));
        return List.copyOf(all);
    }

    /** Returns the component and request names that are set explicitly with {@code @Wire}. */
    public Set<String> explicitNames() {
        return explicitNames;
    }

    /** Returns the classes that the described types consist of, at any depth. */
    public Set<Class<?>> describedClasses() {
        return describedClasses;
    }

    public Set<Class<?>> classesWithDefaults() {
        return classesWithDefaults;
    }

    public List<DeclaredChange> declaredChanges() {
        return declaredChanges;
    }

    /** Records what the annotations of a record declare, under the name that it has in the schema. */
    public void recordDeclaredChange(String recordName, Class<?> record) {
        Set<String> components = new HashSet<>();
        Set<String> added = new HashSet<>();
        for (Component component : componentsOf.apply(record)) {
            components.add(WireNames.nameOf(component));
            if (component.explicitName().equals(component.name())) {
                added.add(component.name());
            }
        }
        if (!record.isRecord() && Component.isRecordLike(record)) {
            classesWithDefaults.add(record);
        }
        Set<String> dropped = WireNames.droppedComponentsOf(record);
        if (!Collections.disjoint(dropped, components)) {
            throw new IllegalArgumentException(WireNames.displayName(record) + " declares " + dropped
                    + " as dropped, but has a component with such a name, which would read the stored values;"
                    + " give that component another name");
        }
        Set<String> expendable = WireNames.expendableComponentsOf(record);
        if (!components.containsAll(expendable)) {
            throw new IllegalArgumentException(WireNames.displayName(record) + " declares " + expendable
                    + " as expendable, but has only the components " + new TreeSet<>(components)
                    + "; declare a former component as dropped instead");
        }
        declaredChanges.add(new DeclaredChange(recordName, components, dropped, added, expendable));
    }

    public void recordExplicitRequestName(Class<?> request) {
        if (WireNames.hasExplicitName(request)) {
            explicitNames.add(WireNames.nameOf(request));
        }
    }

    /**
     * Validates a type recursively, and returns the text that refers to it in a protocol line.
     *
     * @param location where the type occurs, such as {@code Counter.Add}, for error messages
     */
    public String describe(JavaType type, String location) {
        return collectProblems(() -> describeType(type, location));
    }

    /**
     * Runs descriptions, and continues after a type that cannot be serialized.
     *
     * @throws IllegalArgumentException from the outermost call, with one line for each problem
     */
    public String collectProblems(Supplier<String> description) {
        String text = "";
        depth++;
        try {
            text = description.get();
        } catch (IllegalArgumentException problem) {
            if (depth == 1 && problems.isEmpty()) {
                throw hasUnsupportedClass ? new IllegalArgumentException(problem.getMessage() + REMEDY) : problem;
            }
            problems.add(String.valueOf(problem.getMessage()));
        } finally {
            depth--;
        }
        if (depth == 0 && !problems.isEmpty()) {
            throw new IllegalArgumentException(String.join("\n", problems) + (hasUnsupportedClass ? REMEDY : ""));
        }
        return text;
    }

    private String describeType(JavaType type, String location) {
        Class<?> raw = describedClassOf(type);
        describedClasses.add(raw);
        if (recordDepth > 0) {
            foundInComponents.add(raw);
        }
        if (isScalar(raw)) {
            return raw.getSimpleName();
        }
        if (KotlinClass.isUnit(raw)) {
            return Void.class.getSimpleName();
        }
        Converter converter = Converters.find(type);
        if (converter instanceof MapEntries entries) {
            requireMapInterface(type, location);
            return "Set<" + describe(entries.entryType(), location) + ">";
        } else if (converter != null) {
            return describeConverted(type, converter, location);
        }
        JavaType content = OptionalModule.valueTypeOf(type);
        if (content != null) {
            return describeOptional(type, content, location);
        }
        if (raw.isArray()) {
            return describe(type.getContentType(), location) + "[]";
        }
        if (SEQUENCE_TYPES.contains(raw)) {
            requireNaturalOrder(raw, type.getContentType(), location);
            return raw.getSimpleName() + "<" + describe(type.getContentType(), location) + ">";
        }
        if (MAP_TYPES.contains(raw)) {
            requireNaturalOrder(raw, type.getKeyType(), location);
            return raw.getSimpleName() + "<" + describeMapKey(type.getKeyType(), location) + ", "
                    + describe(type.getContentType(), location) + ">";
        }
        if (raw.isEnum()) {
            String start = entityTypeName + " enum ";
            enumLinesByToString.add(start + WireNames.nameOf(raw) + Arrays.toString(raw.getEnumConstants()));
            enumLinesByName.add(start
                    + referTo(type)
                    + Arrays.stream(raw.getEnumConstants())
                            .map(constant -> ((Enum<?>) constant).name())
                            .toList());
            return referTo(type);
        }
        if (Component.isRecordLike(raw)) {
            return describeRecord(type, location);
        }
        if (isAbstractSealedType(raw)) {
            return describeSealedType(type, location);
        }
        throw newRefusal(type, location);
    }

    private static Class<?> describedClassOf(JavaType type) {
        return INTERFACES.getOrDefault(type.getRawClass(), type.getRawClass());
    }

    private IllegalArgumentException newRefusal(JavaType type, String location) {
        hasUnsupportedClass = true;
        Class<?> raw = type.getRawClass();
        String name = raw.getSimpleName();
        String conversion = "Conversion.of(" + name + ".class, " + name + "Value.class, to, from)";
        String remedy;
        if (raw == Object.class) {
            remedy = "declare its class, or use JsonNode for data of any shape";
        } else if (overlapsBuiltInType(raw)) {
            remedy = "declare it as a supported type, such as List or Map";
        } else if (raw.getName().startsWith("java.") || Modifier.isAbstract(raw.getModifiers())) {
            remedy = "declare " + conversion;
        } else {
            remedy = "annotate it with @WireBean, or declare Conversion.bean(" + name + ".class) or " + conversion;
        }
        return new IllegalArgumentException(location + " cannot be serialized: it is or contains " + type.toCanonical()
                + "; " + remedy + kotlinHint(raw));
    }

    private void requireMapInterface(JavaType type, String location) {
        if (!MAP_TYPES.contains(describedClassOf(type))) {
            throw newRefusal(type, location);
        }
        requireNaturalOrder(describedClassOf(type), type.getKeyType(), location);
    }

    private String describeConverted(JavaType type, Converter converter, String location) {
        converter.requireUsable(location);
        if (!conversionsInProgress.add(type) || conversionsInProgress.size() > WireCodec.MAX_NESTING_DEPTH) {
            String name = WireNames.displayName(type.getRawClass());
            throw new IllegalArgumentException(location + " cannot be serialized: "
                    + (converter instanceof KotlinValueClass
                            ? "the value class " + name + " contains itself; make it a data class"
                            : "the conversion of " + name + " contains that class again; convert it to a record"));
        }
        String content = describe(converter.supportedType(type), location);
        conversionsInProgress.remove(type);
        return content;
    }

    /** An {@code Optional} is encoded as its value or as null, so it is described as its value type. */
    private String describeOptional(JavaType type, JavaType content, String location) {
        if (OptionalModule.valueTypeOf(content) != null) {
            throw new IllegalArgumentException(location + " cannot be serialized: it is or contains "
                    + type.toCanonical() + ", whose two empty values cannot be distinguished; use one Optional");
        }
        return describe(content, location);
    }

    /** Comparators are not serialized, so the elements of a sorted collection must have a natural order. */
    private static void requireNaturalOrder(Class<?> collection, JavaType element, String location) {
        boolean isSorted = collection == SortedSet.class || collection == SortedMap.class;
        if (isSorted
                && WireNames.leafSubtypes(element.getRawClass()).stream()
                        .noneMatch(Comparable.class::isAssignableFrom)) {
            throw new IllegalArgumentException(location + " cannot be serialized: " + element.toCanonical()
                    + " has no natural order, which a " + collection.getSimpleName()
                    + " needs; let it implement Comparable, or use "
                    + (collection == SortedSet.class ? "Set" : "Map") + ", which keeps the order in which it is sent");
        }
    }

    /** Describes the components of a record, such as {@code (by: long)}. */
    public String describeComponents(JavaType type, String location) {
        Set<JavaType> outer = conversionsInProgress;
        recordDepth++;
        conversionsInProgress = new HashSet<>();
        try {
            return collectProblems(() -> describeEachComponent(type, location));
        } finally {
            conversionsInProgress = outer;
            recordDepth--;
        }
    }

    private String describeEachComponent(JavaType type, String location) {
        Set<String> names = new HashSet<>();
        for (Component component : componentsOf.apply(type.getRawClass())) {
            if (!names.add(WireNames.nameOf(component))) {
                throw new IllegalArgumentException(location + " has two components with the name "
                        + WireNames.nameOf(component) + "; correct @Wire");
            }
            if (!component.explicitName().isEmpty()) {
                explicitNames.add(component.explicitName());
            }
        }
        recordDeclaredChange(WireNames.nameOf(type.getRawClass()), type.getRawClass());
        return componentsOf.apply(type.getRawClass()).stream()
                .map(component -> WireNames.nameOf(component) + ": "
                        + describe(component.resolveType(type), "component " + component.name() + " of " + location)
                        + component.presence().suffix())
                .collect(Collectors.joining(", ", "(", ")"));
    }

    private String describeRecord(JavaType type, String location) {
        if (seen.add(type)) {
            typeLines.add(entityTypeName + " record " + referTo(type) + describeComponents(type, location));
        }
        return referTo(type);
    }

    private String referTo(JavaType type) {
        String name = WireNames.nameOf(type.getRawClass());
        return namesakes == null ? name : namesakes.referTo(name, type.toCanonical());
    }

    private String describeSealedType(JavaType type, String location) {
        String name = WireNames.nameOf(type.getRawClass());
        if (seen.add(type)) {
            Map<String, Class<?>> names = new LinkedHashMap<>();
            Map<String, String> references = new TreeMap<>();
            for (Class<?> leaf : WireNames.leafSubtypes(type.getRawClass())) {
                Class<?> other = names.putIfAbsent(WireNames.nameOf(leaf), leaf);
                if (other != null) {
                    throw new IllegalArgumentException(
                            WireNames.displayName(leaf) + " and " + WireNames.displayName(other)
                                    + " have the same wire name; give one of them a different name with @Wire");
                }
                if (KotlinValueClass.isValueClass(leaf)) {
                    throw new IllegalArgumentException(
                            location + " cannot be serialized: the value class " + WireNames.displayName(leaf)
                                    + " is a member of the sealed type " + name + kotlinHint(leaf));
                }
                if (Converters.find(leaf) != null) {
                    throw new IllegalArgumentException(location + " cannot be serialized: "
                            + WireNames.displayName(leaf) + " has a conversion, but is a member of the sealed type "
                            + name + "; convert the sealed type instead");
                }
                JavaType subtype = resolveSubtype(type, leaf, location);
                describe(subtype, location);
                references.put(WireNames.nameOf(leaf), referTo(subtype));
            }
            typeLines.add(
                    entityTypeName + " family " + referTo(type) + " = " + String.join(" | ", references.values()));
        }
        return referTo(type);
    }

    private static JavaType resolveSubtype(JavaType sealedType, Class<?> subtype, String location) {
        try {
            return WireCodec.typeFactory().constructSpecializedType(sealedType, subtype);
        } catch (IllegalArgumentException mismatch) {
            throw new IllegalArgumentException(
                    location + " cannot be serialized: the type arguments of " + WireNames.displayName(subtype)
                            + " do not follow from " + sealedType.toCanonical()
                            + "; give it all type parameters of the sealed type, and pass them on unchanged",
                    mismatch);
        }
    }

    private String describeMapKey(JavaType type, String location) {
        if (!isTextKey(type.getRawClass()) && Converters.find(type.getRawClass()) == null) {
            throw new IllegalArgumentException(location
                    + " cannot be serialized: the keys of a map must be an enum, a record, a class with a conversion, "
                    + joinSimpleNames(MAP_KEY_TYPES) + ", were " + type.toCanonical());
        }
        return describe(type, location);
    }

    private static Set<Class<?>> union(Set<Class<?>> base, Class<?>... others) {
        Set<Class<?>> all = new HashSet<>(base);
        all.addAll(List.of(others));
        return Set.copyOf(all);
    }

    /** Joins the names in the form {@code Long, String or UUID}. */
    private static String joinSimpleNames(Set<Class<?>> types) {
        List<String> names = types.stream().map(Class::getSimpleName).sorted().toList();
        int last = names.size() - 1;
        return String.join(", ", names.subList(0, last)) + " or " + names.get(last);
    }
}
