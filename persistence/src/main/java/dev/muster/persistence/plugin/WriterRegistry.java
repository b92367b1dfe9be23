package dev.muster.persistence.plugin;

import dev.muster.membership.store.Journal;
import dev.muster.membership.store.Store;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorContext;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.Terminated;
import org.jspecify.annotations.Nullable;

/**
 * Holds the {@link Journal} of a persistence id, and with it the fence, for as long as the actor that recovered the id is alive.
 * When that actor stops, the journal is closed: a late write holds no fence and is rejected, and the next recovery
 * acquires a new one. Thread safe.
 *
 * <p>The journal of a caller that is not an actor, such as a test, is kept until the plugin stops.
 */
final class WriterRegistry {
    private final Map<String, Registration> writers = new ConcurrentHashMap<>();
    private final Store store;
    private final ActorRef deadLetters;
    private final ActorRef deaths;

    private record Registration(ActorRef actor, Journal journal) {}

    private record WatchWriter(ActorRef actor, String persistenceId) implements NoSerializationVerificationNeeded {}

    /** Creates the registry, and a child actor of the plugin that watches the writers. */
    WriterRegistry(ActorContext plugin, Store store) {
        this.store = store;
        this.deadLetters = plugin.system().deadLetters();
        this.deaths = plugin.actorOf(Props.create(WriterWatcher.class, () -> new WriterWatcher(this)), "writers");
    }

    /**
     * Registers an actor as the writer of an id, and returns the id's journal. If a previous writer is still registered,
     * the new one takes over its journal.
     */
    Journal register(ActorRef actor, String persistenceId) {
        Registration registration = writers.compute(
                persistenceId,
                (id, previous) ->
                        new Registration(actor, previous == null ? store.openJournal(id) : previous.journal()));
        if (!actor.equals(deadLetters)) {
            deaths.tell(new WatchWriter(actor, persistenceId), ActorRef.noSender());
        }
        return registration.journal();
    }

    /**
     * Returns the journal of a persistence id, or null if no actor on this node is registered as its
     * writer.
     */
    @Nullable
    Journal get(String persistenceId) {
        Registration registration = writers.get(persistenceId);
        return registration == null ? null : registration.journal();
    }

    private void unregister(ActorRef actor, String persistenceId) {
        writers.computeIfPresent(persistenceId, (id, registration) -> {
            if (!registration.actor().equals(actor)) {
                return registration;
            }
            registration.journal().close();
            return null;
        });
    }

    /** Watches the writers and unregisters them when they terminate. */
    private static final class WriterWatcher extends AbstractActor {
        private final WriterRegistry writers;
        private final Map<ActorRef, Set<String>> idsByActor = new HashMap<>();

        WriterWatcher(WriterRegistry writers) {
            this.writers = writers;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(WatchWriter.class, this::watch)
                    .match(Terminated.class, terminated -> onTerminated(terminated.actor()))
                    .build();
        }

        private void watch(WatchWriter request) {
            idsByActor
                    .computeIfAbsent(request.actor(), actor -> new TreeSet<>())
                    .add(request.persistenceId());
            getContext().watch(request.actor());
        }

        private void onTerminated(ActorRef actor) {
            Set<String> ids = idsByActor.remove(actor);
            if (ids != null) {
                ids.forEach(id -> writers.unregister(actor, id));
            }
        }
    }
}
