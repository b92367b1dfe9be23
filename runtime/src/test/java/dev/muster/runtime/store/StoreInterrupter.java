package dev.muster.runtime.store;

import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.store.Journal;
import dev.muster.membership.store.Snapshot;
import dev.muster.membership.store.Store;
import dev.muster.runtime.Node;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionId;
import org.apache.pekko.actor.ExtensionIdProvider;

/** Stands between a node and its {@link Store}, and interrupts chosen calls. Thread safe. */
public final class StoreInterrupter implements Extension {
    private static final Id ID = new Id();

    private final List<Interruption> interruptions = new CopyOnWriteArrayList<>();
    private final AtomicInteger pendingCalls = new AtomicInteger();

    enum Mode {
        /** The call never arrives. */
        LOST_CALL,
        /** The call is applied, and the node gets a failure. */
        LOST_REPLY,
        /** Neither this call nor any later one for the entity arrives, as if its node had been killed. */
        KILL
    }

    /** Interrupts one of the calls for an entity, which include the writes to the list of remembered entities. */
    static final class Interruption {
        private final String entityId;
        private final Mode mode;
        private int callsBefore;
        private boolean isCounting = true;
        private Optional<String> interruptedCall = Optional.empty();

        private Interruption(String entityId, Mode mode, int callsBefore) {
            this.entityId = entityId;
            this.mode = mode;
            this.callsBefore = callsBefore;
        }

        /** Stops counting calls, and returns the one that was interrupted. */
        synchronized Optional<String> end() {
            isCounting = false;
            return interruptedCall;
        }

        private synchronized boolean interrupts(String method, String id) {
            boolean changesList = isCounting && id.startsWith("$roster|") && method.matches("(append|save|delete).*");
            if (!id.endsWith("|" + entityId) && !changesList) {
                return false;
            }
            if (isCounting && callsBefore-- == 0) {
                interruptedCall = Optional.of(method + " of " + id);
                return true;
            }
            return mode == Mode.KILL && interruptedCall.isPresent();
        }
    }

    /** Loaded with the actor system, so that no journal is opened without it. */
    public static final class Id extends AbstractExtensionId<StoreInterrupter> implements ExtensionIdProvider {
        @Override
        public ExtensionId<? extends Extension> lookup() {
            return ID;
        }

        @Override
        public StoreInterrupter createExtension(ExtendedActorSystem system) {
            StoreInterrupter interrupter = new StoreInterrupter();
            SystemStore access = SystemStore.of(system);
            try {
                // A node has no setting for this, and should have none.
                Field store = SystemStore.class.getDeclaredField("store");
                store.setAccessible(true);
                store.set(
                        access,
                        interrupter.intercept(
                                Store.class, access.requireStates().store(), ""));
            } catch (ReflectiveOperationException renamed) {
                throw new LinkageError("SystemStore has no field named store", renamed);
            }
            return interrupter;
        }
    }

    static Node.Builder install(Node.Builder node) {
        return node.settings(Map.of("pekko.extensions", List.of(Id.class.getName())));
    }

    static StoreInterrupter of(Node node) {
        return ID.get(node.system());
    }

    boolean isIdle() {
        return pendingCalls.get() == 0;
    }

    Interruption interrupt(String entityId, Mode mode, int callsBefore) {
        Interruption interruption = new Interruption(entityId, mode, callsBefore);
        interruptions.add(interruption);
        return interruption;
    }

    private <T> T intercept(Class<T> type, T target, String journalId) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    if (method.getReturnType() != CompletableFuture.class) {
                        Object result = method.invoke(target, arguments);
                        return result instanceof Journal journal
                                ? intercept(Journal.class, journal, idIn(arguments[0]))
                                : result;
                    }
                    String id = type == Journal.class ? journalId : idIn(arguments[0]);
                    return call(method.getName(), id, () -> (CompletableFuture<?>) method.invoke(target, arguments));
                }));
    }

    private static String idIn(Object argument) {
        return argument instanceof Snapshot snapshot ? snapshot.id() : (String) argument;
    }

    private CompletableFuture<?> call(String method, String id, Callable<CompletableFuture<?>> real) throws Exception {
        Optional<Mode> mode = interruptions.stream()
                .filter(interruption -> interruption.interrupts(method, id))
                .map(interruption -> interruption.mode)
                .findFirst();
        CompletableFuture<?> failure = CompletableFuture.failedFuture(new IOException("the power is off"));
        if (mode.isPresent() && mode.get() != Mode.LOST_REPLY) {
            return failure;
        }
        pendingCalls.incrementAndGet();
        CompletableFuture<?> applied = real.call().whenComplete((result, cause) -> pendingCalls.decrementAndGet());
        return mode.isPresent() ? applied.thenCompose(result -> failure) : applied;
    }
}
