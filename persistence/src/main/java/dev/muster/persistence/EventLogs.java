package dev.muster.persistence;

import com.typesafe.config.Config;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/** Finds the log of an actor system's journal, once. */
record EventLogs(EventLog log) implements Extension {
    private static final Id ID = new Id();

    static EventLog of(ClassicActorSystemProvider system) {
        return ID.get(system).log();
    }

    private static EventLog make(ExtendedActorSystem system) {
        Config config = system.settings().config();
        String key = config.getString("pekko.persistence.journal.plugin") + ".event-log";
        if (!config.hasPath(key)) {
            throw new IllegalStateException(
                    "The journal of this node has no log to read events from: there is no " + key);
        }
        try {
            return Class.forName(config.getString(key))
                    .asSubclass(EventLog.class)
                    .getConstructor(ExtendedActorSystem.class)
                    .newInstance(system);
        } catch (ReflectiveOperationException failed) {
            throw new IllegalStateException("The log that " + key + " names cannot be made", failed);
        }
    }

    private static final class Id extends AbstractExtensionId<EventLogs> {
        @Override
        public EventLogs createExtension(ExtendedActorSystem system) {
            return new EventLogs(make(system));
        }
    }
}
