package dev.muster.sharding.storage;

import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.delivery.DeliveryRecord;

/** In the journal, beside the events of the same write: what else the entity is to remember. */
public record StoredDeliveryState(DeliveryRecord part) implements Envelope {}
