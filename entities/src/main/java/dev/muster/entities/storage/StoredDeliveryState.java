package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entityapi.protocol.Envelope;

/**
 * A journal entry that holds changes to the delivery state. It is written atomically with the events of the same
 * request.
 */
public record StoredDeliveryState(DeliveryRecord part) implements Envelope {}
