package dev.muster.sharding.storage;

import dev.muster.sharding.codec.Envelope;
import dev.muster.sharding.delivery.DeliveryRecord;

/**
 * A journal entry that holds changes to the delivery state. It is written atomically with the events of the same
 * request.
 */
public record StoredDeliveryState(DeliveryRecord part) implements Envelope {}
