package dev.muster.testkit.control;

import java.io.NotSerializableException;
import java.io.Serializable;
import java.lang.invoke.MethodHandleInfo;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the part of a lambda or value that is not serializable, and describes it as a captured variable, field or
 * element.
 */
final class SerializationDiagnostics {
    private static final int MAX_DEPTH = 12;
    private static final String LAMBDA_PREFIX = "lambda$";

    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    private SerializationDiagnostics() {}

    static String explain(@Nullable Object root, NotSerializableException failure) {
        String culprit = root == null ? null : new SerializationDiagnostics().findUnserializable(root, "", MAX_DEPTH);
        String reason = culprit == null ? failure.getMessage() + " is not serializable" : culprit;
        return reason + ". Capture and return plain values: strings, numbers, lists, serializable records.";
    }

    private @Nullable String findUnserializable(@Nullable Object value, String path, int remainingDepth) {
        if (value == null || remainingDepth == 0 || !visited.add(value)) {
            return null;
        }
        SerializedLambda lambda = asSerializedLambda(value);
        if (lambda != null) {
            return findInCapturedArgs(lambda, remainingDepth);
        }
        if (!(value instanceof Serializable)) {
            return (path.isEmpty() ? "it" : path) + " is a " + value.getClass().getName()
                    + ", which is not serializable";
        }
        String element = findInElements(value, path, remainingDepth);
        return element != null ? element : findInFields(value, path, remainingDepth);
    }

    private @Nullable String findInCapturedArgs(SerializedLambda lambda, int remainingDepth) {
        for (int i = 0; i < lambda.getCapturedArgCount(); i++) {
            Object captured = lambda.getCapturedArg(i);
            String name = nameOfCapture(lambda, i);
            String found = findUnserializable(captured, name, remainingDepth - 1);
            if (found != null) {
                String start = "the lambda in " + enclosingMethodOf(lambda) + " captures " + name;
                return captured instanceof Serializable
                        ? start + ", and " + found
                        : start + ", a " + captured.getClass().getName() + ", which is not serializable";
            }
        }
        return null;
    }

    private @Nullable String findInElements(Object value, String path, int remainingDepth) {
        Collection<?> elements = Collections.emptyList();
        if (value instanceof Collection<?> collection) {
            elements = collection;
        } else if (value instanceof Map<?, ?> map) {
            elements = map.values();
        } else if (value instanceof Object[] array) {
            elements = Arrays.asList(array);
        }
        for (Object element : elements) {
            String found =
                    findUnserializable(element, "an element of " + (path.isEmpty() ? "it" : path), remainingDepth - 1);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    private @Nullable String findInFields(Object value, String path, int remainingDepth) {
        for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (Modifier.isStatic(field.getModifiers()) || Modifier.isTransient(field.getModifiers())) {
                    continue;
                }
                String name = "field '" + field.getName() + "' of " + (path.isEmpty() ? type.getSimpleName() : path);
                String found = findUnserializable(readField(field, value), name, remainingDepth - 1);
                if (found != null) {
                    return found;
                }
            }
        }
        return null;
    }

    /**
     * Returns the field's value, or null if it is primitive or the module system denies access. Inaccessible fields
     * belong to JDK classes, which are not the cause.
     */
    private static @Nullable Object readField(Field field, Object owner) {
        try {
            return !field.getType().isPrimitive() && field.trySetAccessible() ? field.get(owner) : null;
        } catch (IllegalAccessException impossible) {
            throw new AssertionError("Access was denied to a field that was made accessible: " + field, impossible);
        }
    }

    private static @Nullable SerializedLambda asSerializedLambda(Object value) {
        if (!value.getClass().isHidden() && !value.getClass().isSynthetic()) {
            return null;
        }
        try {
            Method replace = value.getClass().getDeclaredMethod("writeReplace");
            return replace.trySetAccessible() && replace.invoke(value) instanceof SerializedLambda lambda
                    ? lambda
                    : null;
        } catch (NoSuchMethodException | IllegalAccessException | InvocationTargetException notALambda) {
            return null;
        }
    }

    /** Names a captured variable by its position, because the compiler does not keep its name. */
    private static String nameOfCapture(SerializedLambda lambda, int index) {
        boolean capturesThis = lambda.getImplMethodKind() != MethodHandleInfo.REF_invokeStatic
                && lambda.getImplMethodKind() != MethodHandleInfo.REF_newInvokeSpecial;
        if (capturesThis && index == 0) {
            return "'this'";
        }
        return "variable " + (capturesThis ? index : index + 1);
    }

    /**
     * Returns the class and method that contain the lambda. It relies on javac naming the body
     * {@code lambda$method$...}.
     */
    private static String enclosingMethodOf(SerializedLambda lambda) {
        String type = lambda.getCapturingClass().replace('/', '.');
        String body = lambda.getImplMethodName();
        int end = body.indexOf('$', LAMBDA_PREFIX.length());
        return body.startsWith(LAMBDA_PREFIX) && end > 0
                ? type + "." + body.substring(LAMBDA_PREFIX.length(), end)
                : type;
    }
}
