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
final class LateNode implements SmartInitializingSingleton {
    private final Supplier<Node> bean;
    private final CompletableFuture<Node> started = new CompletableFuture<>();
    private final Set<Class<?>> injectedTypes = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Thread starter;

    LateNode(Supplier<Node> bean) {
        this.bean = bean;
    }

    /** Starts the node on this thread. */
    Node start(Supplier<Node> start) {
        starter = Thread.currentThread();
        try {
            Node node = start.get();
            started.complete(node);
            return node;
        } catch (RuntimeException | Error e) {
            started.completeExceptionally(e);
            throw e;
        } finally {
            starter = null;
        }
    }

    /** The node, which is started first if need be. */
    Node get() {
        Thread starting = starter;
        if (Thread.currentThread().equals(starting)) {
            throw new TooEarly();
        }
        if (starting == null && !started.isDone()) {
            started.complete(bean.get());
        }
        return started.join();
    }

    /** The entities of a type, which needs no node until one of them is asked for. */
    <E extends Entity<E>> Entities<E> entities(Class<E> type) {
        injectedTypes.add(type);
        return id -> get().entity(type, id);
    }

    /** A part of the node, which needs no node until it is called. */
    <T> T part(Class<T> type, Function<Node, T> ofNode) {
        return ProxyFactory.getProxy(type, new TargetSource() {
            @Override
            public Class<?> getTargetClass() {
                return type;
            }

            @Override
            public Object getTarget() {
                return ofNode.apply(get());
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
                        "a bean asks for Entities<" + type.getSimpleName() + ">, but the node does not serve "
                                + type.getName()
                                + "; mark the class with @EntityComponent, in a package that is scanned",
                        e);
            }
        }
    }

    /** Something that the start waits for has asked for the node. */
    static final class TooEarly extends IllegalStateException {
        @Serial
        private static final long serialVersionUID = 1L;

        TooEarly() {
            super("the node cannot be used by what is called to start it");
        }
    }
}
