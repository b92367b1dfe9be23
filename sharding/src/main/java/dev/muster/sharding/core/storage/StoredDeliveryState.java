package dev.muster.sharding.core.storage;

import dev.muster.sharding.core.delivery.DeliveryRecord;
import dev.muster.sharding.foundation.protocol.Envelope;

/**
 * A journal entry that holds changes to the delivery state. It is written atomically with the events of the same
 * request.
 */
public record StoredDeliveryState(DeliveryRecord part) implements Envelope {}
