package dev.muster.spring;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.Entity;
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
 * The node for beans that are made before it: it needs its entities to start, and they may be given beans that use it. Thread safe.
 *
 * <p>Entities may get requests before the node is a bean. Their threads wait here for the end of the start, and not for a lock of Spring.
 */
final class LazyNode implements SmartInitializingSingleton {
    private final Supplier<Node> nodeBean;
    private final CompletableFuture<Node> startedNode = new CompletableFuture<>();
    private final Set<Class<?>> injectedTypes = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Thread startingThread;

    LazyNode(Supplier<Node> nodeBean) {
        this.nodeBean = nodeBean;
    }

    /** Starts the node on this thread. */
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

    /** The node, which is started first if need be. */
    Node get() {
        Thread thread = startingThread;
        if (Thread.currentThread().equals(thread)) {
            throw new NodeStillStartingException();
        }
        if (thread == null && !startedNode.isDone()) {
            startedNode.complete(nodeBean.get());
        }
        return startedNode.join();
    }

    /** The entities of a type, which needs no node until one of them is asked for. */
    <E extends Entity<E>> Entities<E> entities(Class<E> type) {
        injectedTypes.add(type);
        return id -> get().entity(type, id);
    }

    /** A part of the node, which needs no node until it is called. */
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
    }

    /** Something that the start waits for has asked for the node. */
    static final class NodeStillStartingException extends IllegalStateException {
        @Serial
        private static final long serialVersionUID = 1L;

        NodeStillStartingException() {
            super("the node is still starting, so it cannot be used by code that runs as part of its startup");
        }
    }
}
