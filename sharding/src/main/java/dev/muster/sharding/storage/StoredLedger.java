package dev.muster.sharding.storage;

import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.delivery.LedgerPart;

/** In the journal, beside the events of the same write: what else the entity is to remember. */
public record StoredLedger(LedgerPart part) implements Envelope {}
