package dev.muster.entities.foundation.memory;

import dev.muster.sharding.Entity;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The size of a class's instances on a 64-bit JVM, and the fields through which they may own other objects.
 *
 * @param extendsJdk whether the class inherits fields from the JDK or belongs to it, so that only methods reach its data
 */
record ClassLayout(int bytes, List<Field> references, boolean extendsJdk) {
    /** The JVM compresses references by default in a heap of less than 32 GiB, except with ZGC. */
    static final int REFERENCE_BYTES = Runtime.getRuntime().maxMemory() < 32L << 30 && !usesZgc() ? 4 : 8;

    private static final int HEADER_BYTES = 12;

    private static final ClassValue<ClassLayout> LAYOUTS = new ClassValue<>() {
        @Override
        protected ClassLayout computeValue(Class<?> type) {
            try {
                return inspect(type);
            } catch (LinkageError missingFieldType) {
                return new ClassLayout(HEADER_BYTES, List.of(), false);
            }
        }
    };

    private static boolean usesZgc() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .anyMatch(collector -> collector.getName().startsWith("ZGC"));
    }

    static ClassLayout of(Class<?> type) {
        return LAYOUTS.get(type);
    }

    private static ClassLayout inspect(Class<?> type) {
        int bytes = HEADER_BYTES;
        boolean extendsJdk = isJdk(type);
        List<Field> references = new ArrayList<>();
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            extendsJdk |= isJdk(owner) && owner != Object.class && !Modifier.isAbstract(owner.getModifiers());
            for (Field field : owner.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers())) {
                    continue;
                }
                bytes += bytesOfSlot(field.getType());
                if (!field.getType().isPrimitive() && holdsData(owner) && field.trySetAccessible()) {
                    references.add(field);
                }
            }
        }
        return new ClassLayout((bytes + 7) & ~7, List.copyOf(references), extendsJdk);
    }

    private static boolean isJdk(Class<?> type) {
        return type.getName().startsWith("java.");
    }

    /** Returns false for the classes through which an entity refers to its node. */
    private static boolean holdsData(Class<?> type) {
        String name = type.getName();
        if (isJdk(type) || name.startsWith("org.apache.pekko.")) {
            return name.startsWith("org.apache.pekko.util.ByteString");
        }
        return Stream.of("membership.", "crdt.", "runtime.", "sharding.", "entityapi.", "entities.", "workflows.")
                        .noneMatch(module -> name.startsWith("dev.muster." + module))
                || type.isRecord()
                || (Entity.class.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers()))
                || Stream.of("entities.delivery.", "entityapi.codec.Cbor")
                        .anyMatch(part -> name.startsWith("dev.muster." + part));
    }

    /** Returns the size of a field or an array element. */
    static int bytesOfSlot(Class<?> type) {
        if (!type.isPrimitive()) {
            return REFERENCE_BYTES;
        } else if (type == long.class || type == double.class) {
            return 8;
        } else if (type == int.class || type == float.class) {
            return 4;
        }
        return type == short.class || type == char.class ? 2 : 1;
    }
}
