package dev.muster.sharding.storage;

import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.Envelope;

/** An event in the journal. */
public record StoredEvent(String entityType, Encoded event) implements Envelope {}
