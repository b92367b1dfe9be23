package dev.muster.sharding.storage;

import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.delivery.LedgerPart;

/** A state in the snapshot or the state store, by the name of its entity type, and what else the entity remembers. */
public record StoredState(Encoded state, LedgerPart ledger) implements Envelope {
    /** One of an entity that remembers nothing else. */
    public StoredState(Encoded state) {
        this(state, LedgerPart.NOTHING);
    }
}
