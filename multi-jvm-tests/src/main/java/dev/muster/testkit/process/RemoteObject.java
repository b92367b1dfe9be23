package dev.muster.testkit.process;

import dev.muster.testkit.control.ControlSerializer;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Parameter;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The invocation handler of a proxy for an object in a forked JVM. Each interface method becomes a remote call.
 *
 * <p>{@code equals}, {@code hashCode} and {@code toString} are handled locally, and proxies are compared by identity.
 * Default methods run remotely like all others.
 */
final class RemoteObject implements InvocationHandler {
    /**
     * Used in the forked JVM, where objects are kept until it exits. It can be static because a process has only one
     * conductor.
     */
    private static final Map<Long, Object> OBJECTS_BY_ID = new ConcurrentHashMap<>();

    private static final AtomicLong OBJECT_IDS = new AtomicLong();

    private final JvmProcess<?> process;
    private final Class<?> type;
    private final long objectId;
    private final Duration timeout;

    private RemoteObject(JvmProcess<?> process, Class<?> type, long objectId, Duration timeout) {
        this.process = process;
        this.type = type;
        this.objectId = objectId;
        this.timeout = timeout;
    }

    static <T extends AutoCloseable, I> I createProxy(
            JvmProcess<T> process, Class<I> type, RemoteCall<? super T, ? extends I> factory, Duration timeout)
            throws InterruptedException {
        if (!type.isInterface()) {
            throw new IllegalArgumentException("type must be an interface, was " + type.getName());
        }
        long objectId = process.call(new CreateObject<T>(type, factory), timeout);
        RemoteObject remote = new RemoteObject(process, type, objectId, timeout);
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, remote));
    }

    /** Creates and registers the object in the forked JVM, and returns its id. */
    private record CreateObject<T>(Class<?> type, RemoteCall<? super T, ?> factory) implements RemoteCall<T, Long> {
        @Override
        public Long call(T target) throws Exception {
            Object instance = factory.call(target);
            if (!type.isInstance(instance)) {
                throw new IllegalStateException("the factory must make a " + type.getName() + ", made "
                        + (instance == null ? "null" : instance.getClass().getName()));
            }
            long objectId = OBJECT_IDS.incrementAndGet();
            OBJECTS_BY_ID.put(objectId, instance);
            return objectId;
        }
    }

    /** Invokes one method in the forked JVM. */
    private record Invocation(
            long objectId, Class<?> type, String method, List<Class<?>> parameters, List<Object> arguments)
            implements RemoteCall<Object, Object> {
        @Override
        @SuppressWarnings("NullAway") // Arguments and results may be null.
        public Object call(Object target) throws Exception {
            Object instance = OBJECTS_BY_ID.get(objectId);
            try {
                Method found = type.getMethod(method, parameters.toArray(Class<?>[]::new));
                found.setAccessible(true); // The interface may be private to a test.
                return requireSerializableResult(found.invoke(instance, arguments.toArray()));
            } catch (InvocationTargetException thrown) {
                if (thrown.getCause() instanceof Error error) {
                    throw error;
                }
                throw thrown.getCause() instanceof Exception cause ? cause : thrown;
            }
        }

        private @Nullable Object requireSerializableResult(@Nullable Object result) {
            ControlSerializer.serialize(result, "the result of " + type.getSimpleName() + "." + method);
            return result;
        }
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] rawArguments)
            throws Throwable {
        @Nullable Object[] arguments = rawArguments == null ? new Object[0] : rawArguments;
        if (method.getDeclaringClass() == Object.class) {
            return invokeLocally(proxy, method, arguments);
        }
        requireSerializableArguments(method, arguments);
        return process.call(
                new Invocation(
                        objectId,
                        type,
                        method.getName(),
                        List.of(method.getParameterTypes()),
                        Arrays.asList(arguments)),
                timeout);
    }

    private Object invokeLocally(Object proxy, Method method, @Nullable Object[] arguments) {
        return switch (method.getName()) {
            case "equals" -> proxy == arguments[0];
            case "hashCode" -> System.identityHashCode(proxy);
            case "toString" -> type.getSimpleName() + " on " + process.name();
            default -> throw new AssertionError("Unexpected method of Object on a proxy: " + method);
        };
    }

    private void requireSerializableArguments(Method method, @Nullable Object[] arguments) {
        Parameter[] parameters = method.getParameters();
        for (int i = 0; i < arguments.length; i++) {
            ControlSerializer.serialize(
                    arguments[i],
                    "argument " + (i + 1) + " (" + parameters[i].getName() + ") of " + type.getSimpleName() + "."
                            + method.getName());
        }
    }
}
