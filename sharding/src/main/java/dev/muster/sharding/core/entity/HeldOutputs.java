package dev.muster.sharding.core.entity;

import dev.muster.sharding.core.behavior.BehaviorOutput;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The outputs of a dormant instance that wait until the entity is revived. Not thread safe: the instance owns it. */
final class HeldOutputs {
    /** The outputs that start a timer, by its key. The delays begin with the revival. */
    final Map<String, BehaviorOutput> timers = new LinkedHashMap<>();

    /** The outputs of the handler that is reviving the entity. Empty until there is one. */
    List<BehaviorOutput> reviving = List.of();
}
