package dev.muster.workflows.limit;

import dev.muster.sharding.Wire;

/**
 * What a new owner learns about a rate that is in use. Both times are lower bounds that were measured on a monotonic
 * clock, and hold at any later moment too. The component names are part of the storage format.
 *
 * @param restedMillis how long no permit has been granted
 * @param unusedMillis how long no call has asked for this rate
 */
@Wire("RateLimit.StoredRate")
record StoredRate(Rate rate, long restedMillis, long unusedMillis) {}
