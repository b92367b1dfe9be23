package dev.muster.persistence.health;

import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;

/**
 * Reports whether the stores of one actor system accept writes. A failed store checks for recovery in the background,
 * so a node becomes healthy again even if the fault has stopped all traffic to it. Thread safe.
 */
public final class StoreHealth implements Extension {
    private static final PerSystemExtensionId<StoreHealth> ID = new PerSystemExtensionId<>(system -> new StoreHealth());

    private final List<Supplier<Optional<StoreFault>>> faultSuppliers = new CopyOnWriteArrayList<>();

    private StoreHealth() {}

    /** Returns the store health of a classic or typed actor system. */
    public static StoreHealth of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Returns the current faults, or an empty list if all stores are healthy. Does not wait for the stores. */
    public List<StoreFault> faults() {
        return faultSuppliers.stream()
                .map(Supplier::get)
                .flatMap(Optional::stream)
                .distinct()
                .toList();
    }

    /**
     * Registers a store. Called by store plugins.
     *
     * @param faultSupplier returns the store's current fault, if any. It runs on the thread that calls {@link #faults}
     *     and must not block
     */
    public void watch(Supplier<Optional<StoreFault>> faultSupplier) {
        faultSuppliers.add(faultSupplier);
    }
}
