package dev.muster.persistence.plugin;

import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.serialization.Serialization;
import scala.jdk.javaapi.CollectionConverters;

/** An event ready to be stored. Tags are dropped: there are no queries by tag. */
public record SerializedEvent(PersistentRepr event, SerializedValue payload, SerializedValue metadata) {
    /** Encodes the events of one atomic write; throws whatever a user's serializer throws. */
    public static List<SerializedEvent> serializeAll(AtomicWrite write, Serialization serialization) {
        List<SerializedEvent> serialized = new ArrayList<>();
        long nowMillis = System.currentTimeMillis();
        for (PersistentRepr event : CollectionConverters.asJava(write.payload())) {
            boolean hasTimestamp = event.timestamp() != 0; // classic persistent actors leave that to the journal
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

    /** The same with another time. */
    public SerializedEvent withTimestamp(long millis) {
        return new SerializedEvent(event.withTimestamp(millis), payload, metadata);
    }

    /** The number of the event in its stream. */
    public long sequenceNr() {
        return event.sequenceNr();
    }
}
