package dev.muster.persistence;

import dev.muster.persistence.store.BookkeepingEntries;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/** Stands in for the sharding module's serializer, which writes both events and bookkeeping. */
public final class EnvelopeStubSerializer extends SerializerWithStringManifest {
    /** The kinds of entries that an entity writes to its journal. */
    public enum Entry {
        EVENT,
        BOOKKEEPING
    }

    @Override
    public int identifier() {
        return BookkeepingEntries.SERIALIZER_ID;
    }

    @Override
    public String manifest(Object value) {
        return value == Entry.EVENT ? BookkeepingEntries.EVENT_MANIFEST : "K";
    }

    @Override
    public byte[] toBinary(Object value) {
        return new byte[] {1};
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) {
        return manifest.equals(BookkeepingEntries.EVENT_MANIFEST) ? Entry.EVENT : Entry.BOOKKEEPING;
    }
}
