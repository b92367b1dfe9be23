package dev.muster.persistence.plugin;

import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.serialization.Serialization;
import scala.jdk.javaapi.CollectionConverters;

/** An event ready to be stored. Tags are dropped: there are no queries by tag. */
public record EncodedEvent(PersistentRepr event, Encoded payload, Encoded metadata) {
    /** Encodes the events of one atomic write; throws whatever a user's serializer throws. */
    public static List<EncodedEvent> allOf(AtomicWrite write, Serialization serialization) {
        List<EncodedEvent> encoded = new ArrayList<>();
        long now = System.currentTimeMillis();
        for (PersistentRepr event : CollectionConverters.asJava(write.payload())) {
            boolean isTimed = event.timestamp() != 0; // classic persistent actors leave that to the journal
            encoded.add(of(isTimed ? event : event.withTimestamp(now), serialization));
        }
        return encoded;
    }

    private static EncodedEvent of(PersistentRepr event, Serialization serialization) {
        Object payload = event.payload() instanceof Tagged tagged ? tagged.payload() : event.payload();
        return new EncodedEvent(
                event, Encoded.of(serialization, payload), Encoded.ofMetadata(serialization, event.metadata()));
    }

    /** The same with another time. */
    public EncodedEvent at(long millis) {
        return new EncodedEvent(event.withTimestamp(millis), payload, metadata);
    }

    /** The number of the event in its stream. */
    public long sequenceNr() {
        return event.sequenceNr();
    }
}
