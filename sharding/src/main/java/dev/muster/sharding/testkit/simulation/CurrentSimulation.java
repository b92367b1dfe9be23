package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.behavior.OutboxTarget;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Provides entity references to objects that outlive a simulation, such as the beans of a dependency injection
 * container. The references lead to the simulation that the calling thread runs.
 */
public final class CurrentSimulation {
    private static final ThreadLocal<WeakReference<SimulatedCluster>> CLUSTER =
            ThreadLocal.withInitial(() -> new WeakReference<>(null));

    private CurrentSimulation() {}

    /** Makes a cluster the calling thread's simulation until it is closed or replaced. */
    public static void set(SimulatedCluster cluster) {
        CLUSTER.set(new WeakReference<>(cluster));
    }

    /** Returns a reference. If the thread has no simulation yet, the reference looks for one each time it is used. */
    @SuppressWarnings("unchecked") // The proxy delegates to an EntityRef<E>.
    public static <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        SimulatedNode node = findCallingNode();
        if (node != null) {
            return node.entity(type, id);
        }
        return (EntityRef<E>) Proxy.newProxyInstance(
                EntityRef.class.getClassLoader(),
                new Class<?>[] {EntityRef.class, OutboxTarget.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "id" -> id;
                    case "toString" -> type.getSimpleName() + " [" + id + "]";
                    case "hashCode" -> System.identityHashCode(proxy);
                    case "equals" -> isSameObject(proxy, arguments[0]);
                    default -> invoke(type, id, method, arguments);
                });
    }

    /** Returns a {@linkplain SimulatedCluster#service service} of the calling thread's simulation, if both exist. */
    public static <T> Optional<T> findService(Class<T> type) {
        SimulatedCluster cluster = CLUSTER.get().get();
        return cluster == null || cluster.isClosed() ? Optional.empty() : cluster.findService(type);
    }

    @SuppressWarnings("ReferenceEquality") // Implements the identity comparison of Object.equals.
    private static boolean isSameObject(Object proxy, @Nullable Object other) {
        return proxy == other;
    }

    private static <E extends Entity<E>> @Nullable Object invoke(
            Class<E> type, String id, Method method, Object @Nullable [] arguments) throws Throwable {
        SimulatedNode node = findCallingNode();
        if (node == null) {
            throw new IllegalStateException(type.getSimpleName() + " [" + id + "] cannot be reached, because no node"
                    + " was started and the thread [" + Thread.currentThread().getName()
                    + "] has no open ApplicationKit");
        }
        try {
            return method.invoke(node.entity(type, id), arguments);
        } catch (InvocationTargetException thrown) {
            throw Objects.requireNonNullElse(thrown.getCause(), thrown);
        }
    }

    /** Returns a node on which an entity is running, or else the test's node, or null if there is no simulation. */
    private static @Nullable SimulatedNode findCallingNode() {
        SimulatedCluster cluster = CLUSTER.get().get();
        if (cluster == null || cluster.isClosed()) {
            return null;
        }
        return cluster.runningNodes().stream()
                .filter(node -> !node.currentParticipant().equals(node.name()))
                .findFirst()
                .orElse(cluster.testNode());
    }
}
