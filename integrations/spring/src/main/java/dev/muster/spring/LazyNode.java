package dev.muster.spring;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewQuery;
import dev.muster.sharding.Entity;
import dev.muster.sharding.testkit.simulation.CurrentSimulation;
import java.io.Serial;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.TargetSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Provides lazy access to the node for beans that are created before it. This breaks a dependency cycle: the node needs
 * its entity beans in order to start, and those may depend on beans that use the node. Thread safe.
 *
 * <p>Entities can receive requests before Spring has published the node bean. Their threads then wait here until
 * startup completes, instead of blocking on one of Spring's locks.
 */
final class LazyNode implements SmartInitializingSingleton {
    /** Null if the context starts no node, because its test runs the application in an {@code ApplicationKit}. */
    private final @Nullable Supplier<Node> nodeBean;

    private final CompletableFuture<Node> startedNode = new CompletableFuture<>();
    private final Set<Class<?>> injectedTypes = ConcurrentHashMap.newKeySet();
    private final Set<View<?>> injectedViews = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Thread startingThread;

    LazyNode(@Nullable Supplier<Node> nodeBean) {
        this.nodeBean = nodeBean;
    }

    static LazyNode forApplicationKit() {
        return new LazyNode(null);
    }

    /** Starts the node on the calling thread and passes the result, or the failure, to all waiting threads. */
    Node start(Supplier<Node> start) {
        startingThread = Thread.currentThread();
        try {
            Node node = start.get();
            startedNode.complete(node);
            return node;
        } catch (RuntimeException | Error e) {
            startedNode.completeExceptionally(e);
            throw e;
        } finally {
            startingThread = null;
        }
    }

    /** Returns the node. Triggers its startup if that has not begun, and blocks while another thread is starting it. */
    Node get() {
        if (nodeBean == null) {
            throw new IllegalStateException(
                    "this test starts no node, and an ApplicationKit does not simulate replicated"
                            + " data; replace Counters, Sets or whichever such bean the application uses with a @MockitoBean");
        }
        Thread thread = startingThread;
        if (Thread.currentThread().equals(thread)) {
            throw new NodeStillStartingException();
        }
        if (thread == null && !startedNode.isDone()) {
            startedNode.complete(nodeBean.get());
        }
        return startedNode.join();
    }

    /**
     * Returns an {@code Entities} that does not access the node until a reference is requested. The type is validated
     * once all singletons exist.
     */
    <E extends Entity<E>> Entities<E> entities(Class<E> type) {
        if (nodeBean == null) {
            return id -> CurrentSimulation.entity(type, id);
        }
        injectedTypes.add(type);
        return id -> get().entity(type, id);
    }

    /** Returns a query that does not access the node until it runs. The view is validated like an entity type. */
    <R> ViewQuery<R> view(View<R> view) {
        if (nodeBean == null) {
            return new DeferredViewQuery<>(view.name(), () -> requireKit(view).view(view));
        }
        injectedViews.add(view);
        return new DeferredViewQuery<>(view.name(), () -> get().view(view));
    }

    private static ApplicationKit requireKit(View<?> view) {
        return CurrentSimulation.findService(ApplicationKit.class)
                .orElseThrow(() -> new IllegalStateException("The view [" + view.name() + "] cannot be queried, because"
                        + " no node was started and the thread ["
                        + Thread.currentThread().getName()
                        + "] has no open ApplicationKit"));
    }

    /**
     * Returns a proxy for one of the node's services, such as its counters. The proxy does not access the node until
     * one of its methods is called.
     */
    <T> T lazyProxy(Class<T> type, Function<Node, T> accessor) {
        return ProxyFactory.getProxy(type, new TargetSource() {
            @Override
            public Class<?> getTargetClass() {
                return type;
            }

            @Override
            public Object getTarget() {
                return accessor.apply(get());
            }
        });
    }

    @Override
    public void afterSingletonsInstantiated() {
        for (Class<?> type : injectedTypes) {
            try {
                get().shards(type);
            } catch (IllegalArgumentException e) {
                throw new StartFailure(
                        "a bean injects Entities<" + type.getSimpleName() + ">, but the node does not host "
                                + type.getName()
                                + "; annotate the class with @EntityComponent and put it in a package that is scanned",
                        e);
            }
        }
        for (View<?> view : injectedViews) {
            try {
                ViewQuery<?> unused = get().view(view);
            } catch (IllegalArgumentException e) {
                throw new StartFailure("a bean injects the ViewQuery of a view, but " + e.getMessage(), e);
            }
        }
    }

    /** Thrown if the thread that is starting the node requests the node, which would otherwise deadlock. */
    static final class NodeStillStartingException extends IllegalStateException {
        @Serial
        private static final long serialVersionUID = 1L;

        NodeStillStartingException() {
            super("the node is still starting, so it cannot be used by code that runs as part of its startup");
        }
    }
}
