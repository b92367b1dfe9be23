package dev.muster.persistence.store;

import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;

/** An event with its serialized payload and metadata, ready to be stored. */
public record SerializedEvent(PersistentRepr event, SerializedValue payload, SerializedValue metadata) {
    /** Serializes an event. Propagates any exception from a user's serializer. */
    public static SerializedEvent serialize(PersistentRepr event, Serialization serialization) {
        return new SerializedEvent(
                event,
                SerializedValue.serialize(serialization, event.payload()),
                SerializedValue.serializeMetadata(serialization, event.metadata()));
    }

    public SerializedEvent withTimestamp(long millis) {
        return new SerializedEvent(event.withTimestamp(millis), payload, metadata);
    }

    public long sequenceNr() {
        return event.sequenceNr();
    }
}
