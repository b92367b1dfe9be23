package dev.muster.entities.storage;

import dev.muster.entities.delivery.DeliveryRecord;
import dev.muster.entityapi.protocol.Envelope;

/** The record of a durable entity that has been erased, for as long as some of its delivery state is still needed. */
public record StoredTombstone(DeliveryRecord remains) implements Envelope {}
