package dev.muster.sharding.core.journal;

import dev.muster.sharding.foundation.codec.PerSystemExtensionId;
import java.util.function.Function;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.setup.Setup;

/** Selects the {@link EntityJournals} of an actor system. Without this setup, entities use the system's plugins. */
public final class JournalSetup extends Setup {
    private static final PerSystemExtensionId<Selected> ID = new PerSystemExtensionId<>(JournalSetup::select);

    private final Function<ExtendedActorSystem, EntityJournals> factory;

    private record Selected(EntityJournals journals) implements Extension {}

    /**
     * Creates the setup.
     *
     * @param factory called when the first event-sourced entity is activated
     */
    public JournalSetup(Function<ExtendedActorSystem, EntityJournals> factory) {
        this.factory = factory;
    }

    static EntityJournals journalsOf(ClassicActorSystemProvider system) {
        return ID.get(system).journals();
    }

    private static Selected select(ExtendedActorSystem system) {
        return new Selected(system.settings()
                .setup()
                .get(JournalSetup.class)
                .map(setup -> setup.factory.apply(system))
                .orElseGet(() -> new PluginJournals(system)));
    }
}
