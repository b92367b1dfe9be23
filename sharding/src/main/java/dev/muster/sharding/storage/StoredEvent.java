package dev.muster.sharding.storage;

import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.Envelope;

/** An event in the journal. */
public record StoredEvent(String entityType, EncodedValue event) implements Envelope {}
