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
 * What a journal holds for each persistence id, above all its fence, for as long as the actor lives that recovered it. Then it is forgotten:
 * whatever would still be written holds no fence and is refused, and the next recovery takes a new one. Thread safe.
 *
 * <p>Those who ask without being an actor, as tests do, are remembered until the journal ends.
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
     * For the journal whose context this is.
     *
     * @param stateFactory makes what is held for an id that nobody has recovered here
     */
    public WriterRegistry(ActorContext journal, JournalMetrics metrics, Function<String, V> stateFactory) {
        this.stateFactory = stateFactory;
        this.metrics = metrics;
        this.deadLetters = journal.system().deadLetters();
        this.deaths = journal.actorOf(Props.create(WriterWatcher.class, () -> new WriterWatcher(this)), "writers");
    }

    /** An actor begins to write an id; what is held for one before it that still lives goes on. */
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

    /** What is held for an id; null if nobody writes it here. */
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

    /** Hears when writers have ended. */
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
