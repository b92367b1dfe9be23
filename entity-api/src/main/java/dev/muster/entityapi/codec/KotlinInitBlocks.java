package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@code init} blocks of the Kotlin value classes in a decoded value. Decoding skips them, because a value
 * from another node or the store has passed them before. A value from outside the cluster has not. Thread safe.
 */
public final class KotlinInitBlocks {
    /** The compiler moves the {@code init} block into a static method with this name. */
    private static final ClassValue<Method> CONSTRUCTORS = new ClassValue<>() {
        @Override
        protected Method computeValue(Class<?> type) {
            try {
                Method constructor = type.getDeclaredMethod(
                        "constructor-impl",
                        KotlinValueClass.of(type).valueField().getType());
                constructor.setAccessible(true);
                return constructor;
            } catch (NoSuchMethodException e) {
                throw new LinkageError("Failed to find the constructor of the value class " + type.getName(), e);
            }
        }
    };

    /** For each constructor parameter of a Kotlin class, its declared class if that is a value class. */
    private static final ClassValue<List<Optional<Class<?>>>> VALUE_CLASS_PARAMETERS = new ClassValue<>() {
        @Override
        protected List<Optional<Class<?>>> computeValue(Class<?> type) {
            return KotlinMetadata.of(type).parameters().stream()
                    .map(parameter -> KotlinMetadata.loadClass(parameter.className(), type)
                            .filter(KotlinValueClass::isValueClass))
                    .toList();
        }
    };

    private final boolean isNeeded;

    /** Prepares for the values of a codec, whose type must be serializable. */
    public KotlinInitBlocks(TypeCodec codec) {
        this.isNeeded = hasValueClass(codec.type(), new HashSet<>());
    }

    private static boolean hasValueClass(JavaType type, Set<JavaType> visited) {
        Class<?> raw = type.getRawClass();
        JavaType content = type.isContainerType() ? type.getContentType() : OptionalModule.valueTypeOf(type);
        if (KotlinValueClass.isValueClass(raw)) {
            return true;
        } else if (raw.isEnum() || !visited.add(type)) {
            return false;
        } else if (content != null) {
            return hasValueClass(content, visited)
                    || (type.isMapLikeType() && hasValueClass(type.getKeyType(), visited));
        } else if (Component.isRecordLike(raw)) {
            return VALUE_CLASS_PARAMETERS.get(raw).stream().anyMatch(Optional::isPresent)
                    || Component.listOf(raw).stream()
                            .anyMatch(component -> hasValueClass(component.resolveType(type), visited));
        }
        return WireNames.isSealedHierarchy(raw)
                && WireNames.leafSubtypes(raw).stream()
                        .anyMatch(leaf ->
                                hasValueClass(WireCodec.typeFactory().constructSpecializedType(type, leaf), visited));
    }

    /**
     * Runs the blocks.
     *
     * @throws JsonMappingException with the path of the value, and with what its block threw as the cause
     */
    public void run(Object value) throws JsonMappingException {
        if (isNeeded) {
            visit(value);
        }
    }

    private static void visit(@Nullable Object value) throws JsonMappingException {
        if (value == null) {
            return;
        } else if (KotlinValueClass.isValueClass(value.getClass())) {
            visitUnboxed(value.getClass(), KotlinValueClass.of(value.getClass()).toSupported(value));
        } else if (value instanceof Optional<?> optional) {
            visit(optional.orElse(null));
        } else if (value instanceof Object[] array) {
            visit(Arrays.asList(array));
        } else if (value instanceof Collection<?> elements) {
            int index = 0;
            for (Object element : elements) {
                visitAt(new JsonMappingException.Reference(value, index++), () -> visit(element));
            }
        } else if (value instanceof Map<?, ?> map) {
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                visitAt(new JsonMappingException.Reference(value, keyText(entry.getKey())), () -> {
                    visit(entry.getKey());
                    visit(entry.getValue());
                });
            }
        } else if (Component.isRecordLike(value.getClass())) {
            List<Component> components = Component.listOf(value.getClass());
            for (int index = 0; index < components.size(); index++) {
                int parameter = index;
                Component component = components.get(index);
                visitAt(
                        new JsonMappingException.Reference(value, WireNames.nameOf(component)),
                        () -> visitParameter(value.getClass(), parameter, component.readValue(value)));
            }
        }
    }

    private static String keyText(Object key) {
        return String.valueOf(
                KotlinValueClass.isValueClass(key.getClass())
                        ? KotlinValueClass.of(key.getClass()).toSupported(key)
                        : key);
    }

    /**
     * The compiler usually stores only the content of a value class in a field, so the class comes from the metadata.
     */
    private static void visitParameter(Class<?> owner, int index, @Nullable Object value) throws JsonMappingException {
        List<Optional<Class<?>>> parameters = VALUE_CLASS_PARAMETERS.get(owner);
        Class<?> valueClass = index < parameters.size() ? parameters.get(index).orElse(null) : null;
        if (value == null || valueClass == null || valueClass.isInstance(value)) {
            visit(value);
        } else {
            visitUnboxed(valueClass, value);
        }
    }

    private static void visitUnboxed(Class<?> valueClass, Object content) throws JsonMappingException {
        visitParameter(valueClass, 0, content);
        try {
            CONSTRUCTORS.get(valueClass).invoke(null, content);
        } catch (InvocationTargetException refused) {
            throw new JsonMappingException(
                    null, "the init block of " + valueClass.getName() + " failed", refused.getCause());
        } catch (IllegalAccessException impossible) {
            throw new LinkageError("Failed to call the constructor of " + valueClass.getName(), impossible);
        }
    }

    private interface Visit {
        void run() throws JsonMappingException;
    }

    private static void visitAt(JsonMappingException.Reference step, Visit visit) throws JsonMappingException {
        try {
            visit.run();
        } catch (JsonMappingException failure) {
            failure.prependPath(step);
            throw failure;
        }
    }
}
