package dev.muster.persistence.store;

import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.serialization.Serialization;
import scala.jdk.javaapi.CollectionConverters;

/**
 * An event with its serialized payload and metadata, ready to be stored. Tags are dropped, because the stores do not
 * support queries by tag.
 */
public record SerializedEvent(PersistentRepr event, SerializedValue payload, SerializedValue metadata) {
    /** Serializes the events of one atomic write. Propagates any exception from a user's serializer. */
    public static List<SerializedEvent> serializeAll(AtomicWrite write, Serialization serialization) {
        List<SerializedEvent> serialized = new ArrayList<>();
        long nowMillis = System.currentTimeMillis();
        for (PersistentRepr event : CollectionConverters.asJava(write.payload())) {
            boolean hasTimestamp =
                    event.timestamp() != 0; // Classic persistent actors leave the timestamp to the journal.
            serialized.add(serialize(hasTimestamp ? event : event.withTimestamp(nowMillis), serialization));
        }
        return serialized;
    }

    private static SerializedEvent serialize(PersistentRepr event, Serialization serialization) {
        Object payload = event.payload() instanceof Tagged tagged ? tagged.payload() : event.payload();
        return new SerializedEvent(
                event,
                SerializedValue.serialize(serialization, payload),
                SerializedValue.serializeMetadata(serialization, event.metadata()));
    }

    public SerializedEvent withTimestamp(long millis) {
        return new SerializedEvent(event.withTimestamp(millis), payload, metadata);
    }

    public long sequenceNr() {
        return event.sequenceNr();
    }
}
