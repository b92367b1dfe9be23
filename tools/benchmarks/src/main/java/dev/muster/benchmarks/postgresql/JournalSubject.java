package dev.muster.benchmarks.postgresql;

import com.typesafe.config.ConfigFactory;
import dev.muster.persistence.postgresql.PostgresqlStore;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.persistence.store.EntityJournal;
import dev.muster.persistence.store.SerializedEvent;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;

/** Muster's store without entities: fenced writes through {@link EntityJournal#append}. */
final class JournalSubject implements WriteSubject {
    private final DatabaseStore store;
    private final Serialization serialization;
    private final String writerUuid = UUID.randomUUID().toString();
    private final byte[] payload = new byte[PAYLOAD_BYTES];

    JournalSubject(String url) {
        ActorSystem system = ActorSystem.create(
                "bench",
                ConfigFactory.parseMap(Map.of("muster.persistence.postgresql.url", url, "pekko.loglevel", "OFF"))
                        .withFallback(ConfigFactory.load()));
        store = PostgresqlStore.of(system);
        serialization = SerializationExtension.get(system);
    }

    @Override
    public CompletableFuture<Writer> open(String id) {
        // With an entity type in the id, the events also enter the event log, as those of an entity do.
        String persistenceId = "Recorder|" + id;
        EntityJournal journal = store.journalOf(persistenceId);
        return journal.acquireFence(1).thenApply(highest -> {
            AtomicLong sequenceNr = new AtomicLong(highest);
            return () -> journal.append(serialize(persistenceId, sequenceNr.incrementAndGet()));
        });
    }

    private List<SerializedEvent> serialize(String persistenceId, long sequenceNr) {
        PersistentRepr event =
                PersistentRepr.apply(payload, sequenceNr, persistenceId, "", false, ActorRef.noSender(), writerUuid);
        return List.of(SerializedEvent.serialize(event.withTimestamp(System.currentTimeMillis()), serialization));
    }
}
