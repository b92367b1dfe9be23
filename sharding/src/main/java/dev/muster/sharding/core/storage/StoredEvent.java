package dev.muster.sharding.core.storage;

import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.Envelope;

/** A journal entry that holds one encoded event. */
public record StoredEvent(String entityType, EncodedValue event) implements Envelope {}
