package dev.muster.entityapi.codec;

import dev.muster.sharding.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Resolves the wire names and versions of classes and components, and the subtypes of sealed types. A wire name is the
 * stable name under which a type is sent and stored.
 */
public final class WireNames {
    private static final Pattern VALID_NAME = Pattern.compile("[\\p{L}\\p{N}_$.-]{1,100}");

    /** Names are cached because resolving one takes longer than encoding a small message. */
    private static final ClassValue<String> WIRE_NAMES = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            return resolveName(isEnumConstantBody(type) ? type.getSuperclass() : type);
        }
    };

    private static final ClassValue<String> DISPLAY_NAMES = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            Class<?> outer = type.getEnclosingClass();
            return outer == null ? type.getSimpleName() : outer.getSimpleName() + "." + type.getSimpleName();
        }
    };

    private WireNames() {}

    /**
     * Returns whether a type is sealed, so that its subtypes have their own wire names. Enums are excluded; Java seals
     * an enum if one of its constants has a body. So are the JDK's types, which later JDKs may seal, as they did {@code
     * ZoneId}; the encoding must be the same on all of them.
     */
    public static boolean isSealedHierarchy(Class<?> type) {
        return (type.isSealed() || KotlinMetadata.of(type).kind() == KotlinMetadata.Kind.SEALED)
                && !type.isEnum()
                && !type.getName().startsWith("java.")
                && Converters.find(type) == null;
    }

    /** Returns the wire name of a class: the value of its {@link Wire} annotation, or else its simple name. */
    public static String nameOf(Class<?> type) {
        return WIRE_NAMES.get(type);
    }

    private static String resolveName(Class<?> type) {
        Wire wire = type.getAnnotation(Wire.class);
        String name = wire == null || wire.value().isEmpty() ? type.getSimpleName() : wire.value();
        if (!VALID_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("the wire name of " + displayName(type)
                    + " must have 1 to 100 letters, digits, '_', '$', '.' or '-', was [" + name + "]");
        }
        return name;
    }

    /** Returns the wire name of a component: the value of its {@link Wire} annotation, or else its declared name. */
    static String nameOf(Component component) {
        boolean hasExplicitName = !component.explicitName().isEmpty();
        String name = hasExplicitName ? component.explicitName() : component.name();
        // A Kotlin name in backticks may contain the separators of a protocol line.
        if ((hasExplicitName || !component.owner().isRecord())
                && !VALID_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("the wire name of component " + component.name() + " of "
                    + displayName(component.owner())
                    + " must have 1 to 100 letters, digits, '_', '$', '.' or '-', was [" + name + "]");
        }
        return name;
    }

    private static boolean isEnumConstantBody(Class<?> type) {
        return Enum.class.isAssignableFrom(type) && !type.isEnum() && type != Enum.class;
    }

    public static boolean hasExplicitName(Class<?> type) {
        Wire wire = type.getAnnotation(Wire.class);
        return wire != null && !wire.value().isEmpty();
    }

    static Set<String> droppedComponentsOf(Class<?> type) {
        Wire wire = type.getAnnotation(Wire.class);
        return wire == null ? Set.of() : new TreeSet<>(List.of(wire.dropped()));
    }

    static Set<String> expendableComponentsOf(Class<?> type) {
        Wire wire = type.getAnnotation(Wire.class);
        return wire == null ? Set.of() : new TreeSet<>(List.of(wire.expendable()));
    }

    /** Returns the version from the {@link Wire} annotation of a class, or of the type that it is converted to. The default is 1. */
    public static int versionOf(Class<?> type) {
        Wire wire = type.getAnnotation(Wire.class);
        if (wire == null && Converters.find(type) instanceof DeclaredConverter<?, ?> converter) {
            return versionOf(converter.declaration().supportedType());
        }
        int version = wire == null ? 1 : wire.version();
        if (version < 1) {
            throw new IllegalArgumentException(
                    "the version of " + displayName(type) + " must be 1 or higher, was " + version);
        }
        return version;
    }

    /**
     * Returns the name under which a request is sent and stored, such as {@code Add}, or {@code Add@2} from version 2
     * on.
     */
    public static String versionedNameOf(Class<?> request) {
        return versionedName(nameOf(request), versionOf(request));
    }

    /** Returns the leaf classes of a sealed hierarchy in declaration order, or the type itself if it is not sealed. */
    public static List<Class<?>> leafSubtypes(Class<?> type) {
        List<Class<?>> leaves = new ArrayList<>();
        collectLeafSubtypes(type, leaves);
        return leaves;
    }

    /** Returns the name of a class for messages, such as {@code Counter.Add}. */
    public static String displayName(Class<?> type) {
        return DISPLAY_NAMES.get(type);
    }

    private static void collectLeafSubtypes(Class<?> type, List<Class<?>> leaves) {
        if (!isSealedHierarchy(type)) {
            if (!leaves.contains(type)) {
                leaves.add(type);
            }
            return;
        }
        if (type.isSealed()) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                collectLeafSubtypes(permitted, leaves);
            }
            return;
        }
        for (String name : KotlinMetadata.of(type).sealedSubclasses()) {
            Class<?> subclass = KotlinMetadata.loadClass(name, type)
                    .orElseThrow(() -> new IllegalArgumentException(
                            "the subclass " + name + " of " + displayName(type) + " is not on the class path"));
            collectLeafSubtypes(subclass, leaves);
        }
    }

    /** Returns a wire name, which from version 2 on includes the number, as in {@code Added@2}. */
    public static String versionedName(String baseName, int version) {
        return version == 1 ? baseName : baseName + "@" + version;
    }
}
