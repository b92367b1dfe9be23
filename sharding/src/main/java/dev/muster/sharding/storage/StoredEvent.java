package dev.muster.sharding.storage;

import dev.muster.sharding.codec.EncodedValue;
import dev.muster.sharding.codec.Envelope;

/** A journal entry that holds one encoded event. */
public record StoredEvent(String entityType, EncodedValue event) implements Envelope {}
