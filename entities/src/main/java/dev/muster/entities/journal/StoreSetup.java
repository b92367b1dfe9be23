package dev.muster.entities.journal;

import java.util.function.Function;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.setup.Setup;

/** Selects the {@link SystemStore} of an actor system. Without this setup, entities use the system's plugins. */
public final class StoreSetup extends Setup {
    private final Function<ExtendedActorSystem, SystemStore> factory;

    /**
     * Creates the setup.
     *
     * @param factory called when the store is first needed
     */
    public StoreSetup(Function<ExtendedActorSystem, SystemStore> factory) {
        this.factory = factory;
    }

    static SystemStore select(ExtendedActorSystem system) {
        return system.settings()
                .setup()
                .get(StoreSetup.class)
                .map(setup -> setup.factory.apply(system))
                .orElseGet(() -> SystemStore.onPlugins(system));
    }
}
