package dev.muster.benchmarks.handoff;

/**
 * A record of one message that reached its entity.
 *
 * @param sender the index of the sender
 * @param entity the index of the receiving entity
 * @param sequence the position among the messages from this sender to this entity, starting at 1
 * @param sentNanos the send time on the machine's monotonic clock, which all processes share
 * @param arrivedNanos the time at which the entity handled the message
 */
record Arrival(int sender, int entity, long sequence, long sentNanos, long arrivedNanos) {}
