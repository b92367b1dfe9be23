package dev.muster.persistence;

import com.typesafe.config.Config;
import dev.muster.membership.threads.PerSystemExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** The Pekko extension that creates and caches the {@link EventLog} of an actor system's journal. */
record EventLogExtension(EventLog log) implements Extension {
    private static final PerSystemExtensionId<EventLogExtension> ID =
            new PerSystemExtensionId<>(system -> new EventLogExtension(createEventLog(system)));

    static EventLog of(ClassicActorSystemProvider system) {
        return ID.get(system).log();
    }

    private static EventLog createEventLog(ExtendedActorSystem system) {
        Config config = system.settings().config();
        String key = config.getString("pekko.persistence.journal.plugin") + ".event-log";
        if (!config.hasPath(key)) {
            throw new IllegalStateException("The journal of this node has no event log: " + key + " is not set");
        }
        try {
            return Class.forName(config.getString(key))
                    .asSubclass(EventLog.class)
                    .getConstructor(ExtendedActorSystem.class)
                    .newInstance(system);
        } catch (ReflectiveOperationException failed) {
            throw new IllegalStateException("Failed to instantiate the event log configured in " + key, failed);
        }
    }
}
