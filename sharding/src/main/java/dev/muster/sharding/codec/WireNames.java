package dev.muster.sharding.codec;

import dev.muster.sharding.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The stable names of classes, and the members of sealed families. */
public final class WireNames {
    private static final Pattern VALID_NAME = Pattern.compile("[\\p{L}\\p{N}_$.-]{1,100}");

    /** Names are kept, as finding one out takes longer than encoding a small message. */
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

    /** Whether a type has members with names of their own. Java seals an enum, too, if one of its constants has a body. */
    static boolean isSealedHierarchy(Class<?> type) {
        return (type.isSealed() || KotlinMetadata.of(type).kind() == KotlinMetadata.Kind.SEALED) && !type.isEnum();
    }

    /** The name under which a class travels: that of {@link Wire}, or the simple name. */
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

    /** The name under which a component of a record travels: that of {@link Wire}, or its own. */
    static String nameOf(Component component) {
        boolean hasExplicitName = !component.explicitName().isEmpty();
        String name = hasExplicitName ? component.explicitName() : component.name();
        // A Kotlin name in backticks may contain the separators of a protocol line.
        if ((hasExplicitName || component.accessor() == null)
                && !VALID_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("the wire name of component " + component.name() + " of "
                    + displayName(component.field().getDeclaringClass())
                    + " must have 1 to 100 letters, digits, '_', '$', '.' or '-', was [" + name + "]");
        }
        return name;
    }

    /** Whether it is the class of one enum constant, which has a body. */
    private static boolean isEnumConstantBody(Class<?> type) {
        return Enum.class.isAssignableFrom(type) && !type.isEnum() && type != Enum.class;
    }

    /** Whether the code states a name for a type. */
    static boolean hasExplicitName(Class<?> type) {
        Wire wire = type.getAnnotation(Wire.class);
        return wire != null && !wire.value().isEmpty();
    }

    /** The version of a class that is stored. */
    static int versionOf(Class<?> type) {
        Wire wire = type.getAnnotation(Wire.class);
        int version = wire == null ? 1 : wire.version();
        if (version < 1) {
            throw new IllegalArgumentException(
                    "the version of " + displayName(type) + " must be 1 or higher, was " + version);
        }
        return version;
    }

    /** The classes at the leaves of a sealed family, in the order of their declaration; the type itself when not sealed. */
    static List<Class<?>> leafSubtypes(Class<?> type) {
        List<Class<?>> leaves = new ArrayList<>();
        collectLeafSubtypes(type, leaves);
        return leaves;
    }

    /** The class as a reader of its source would write it. */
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
}
