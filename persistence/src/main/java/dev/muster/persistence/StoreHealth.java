package dev.muster.persistence;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * Whether the stores of one actor system take writes. A store that failed looks by itself whether it works again, so that a node which
 * gets no requests because of its fault comes back. Thread safe.
 */
public final class StoreHealth implements Extension {
    private static final Id ID = new Id();

    private final List<Supplier<Optional<StoreFault>>> faultSuppliers = new CopyOnWriteArrayList<>();

    private StoreHealth() {}

    /** That of an actor system, classic or typed. */
    public static StoreHealth of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** What is wrong now; empty while all is well. Does not wait for anything. */
    public List<StoreFault> faults() {
        return faultSuppliers.stream()
                .map(Supplier::get)
                .flatMap(Optional::stream)
                .distinct()
                .toList();
    }

    /** Adds a store; for stores. */
    public void watch(Supplier<Optional<StoreFault>> faultSupplier) {
        faultSuppliers.add(faultSupplier);
    }

    private static final class Id extends AbstractExtensionId<StoreHealth> {
        @Override
        public StoreHealth createExtension(ExtendedActorSystem system) {
            return new StoreHealth();
        }
    }
}
