package dev.muster.persistence.plugin;

import dev.muster.persistence.JournalMetrics;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorContext;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.Terminated;
import org.jspecify.annotations.Nullable;

/**
 * Holds a journal's per-id writer state, chiefly the fence, for as long as the actor that recovered the id is alive.
 * When that actor stops, the state is dropped: a late write holds no fence and is rejected, and the next recovery
 * acquires a new one. Thread safe.
 *
 * <p>State for callers that are not actors, such as tests, is kept until the journal stops.
 */
public final class WriterRegistry<V> {
    private final Map<String, Registration<V>> writers = new ConcurrentHashMap<>();
    private final Function<String, V> stateFactory;
    private final JournalMetrics metrics;
    private final ActorRef deadLetters;
    private final ActorRef deaths;

    private record Registration<V>(ActorRef actor, V state) {}

    private record WatchWriter(ActorRef actor, String persistenceId) implements NoSerializationVerificationNeeded {}

    /**
     * Creates the registry, and a child actor of the journal that watches the writers.
     *
     * @param stateFactory creates the state for an id that has no writer on this node
     */
    public WriterRegistry(ActorContext journal, JournalMetrics metrics, Function<String, V> stateFactory) {
        this.stateFactory = stateFactory;
        this.metrics = metrics;
        this.deadLetters = journal.system().deadLetters();
        this.deaths = journal.actorOf(Props.create(WriterWatcher.class, () -> new WriterWatcher(this)), "writers");
    }

    /**
     * Registers an actor as the writer of an id, and returns the id's state. If a previous writer is still registered,
     * the new one takes over its state.
     */
    public V register(ActorRef actor, String persistenceId) {
        Registration<V> registration = writers.compute(persistenceId, (id, previous) -> {
            if (previous == null) {
                metrics.countWriters(1);
            }
            return new Registration<>(actor, previous == null ? stateFactory.apply(id) : previous.state());
        });
        if (!actor.equals(deadLetters)) {
            deaths.tell(new WatchWriter(actor, persistenceId), ActorRef.noSender());
        }
        return registration.state();
    }

    /**
     * Returns the journal's writer state for a persistence id, or null if no actor on this node is registered as its
     * writer.
     */
    public @Nullable V get(String persistenceId) {
        Registration<V> registration = writers.get(persistenceId);
        return registration == null ? null : registration.state();
    }

    private void unregister(ActorRef actor, String persistenceId) {
        writers.computeIfPresent(persistenceId, (id, registration) -> {
            if (!registration.actor().equals(actor)) {
                return registration;
            }
            metrics.countWriters(-1);
            return null;
        });
    }

    /** Watches the writers and unregisters them when they terminate. */
    private static final class WriterWatcher extends AbstractActor {
        private final WriterRegistry<?> writers;
        private final Map<ActorRef, Set<String>> idsByActor = new HashMap<>();

        WriterWatcher(WriterRegistry<?> writers) {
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
