package dev.muster.persistence.store;

import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;

/**
 * The stores that one actor system has opened, at most one of each kind. They stay open until the system terminates.
 * Thread safe.
 */
public final class OpenStores implements Extension {
    private static final PerSystemExtensionId<OpenStores> ID = new PerSystemExtensionId<>(OpenStores::new);
    private static final String PROBE_ID = "muster:probe";

    private final ExtendedActorSystem system;

    @GuardedBy("this")
    private final Map<Class<?>, DatabaseStore> stores = new HashMap<>();

    private OpenStores(ExtendedActorSystem system) {
        this.system = system;
    }

    public static OpenStores of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns the system's store of a kind, and opens it on first use. */
    public synchronized <S extends DatabaseStore> S getOrOpen(Class<S> kind, Function<ExtendedActorSystem, S> open) {
        DatabaseStore store = stores.get(kind);
        if (store == null) {
            store = open.apply(system);
            try {
                system.registerOnTermination(store::close);
            } catch (RejectedExecutionException terminated) {
                store.close();
                throw new IllegalStateException(
                        "The store is closed, because the actor system has terminated", terminated);
            }
            stores.put(kind, store);
        }
        return kind.cast(store);
    }

    /** Checks that the open stores accept a request, by deleting the snapshots of an id that has none. */
    public synchronized CompletableFuture<Void> probe() {
        return CompletableFuture.allOf(stores.values().stream()
                .map(store -> store.snapshots().delete(PROBE_ID, SnapshotSelectionCriteria.latest()))
                .toArray(CompletableFuture<?>[]::new));
    }
}
