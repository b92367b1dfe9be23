package dev.muster.sharding.core.entity;

import dev.muster.sharding.foundation.codec.Envelope;
import java.util.List;

/** A journal event or snapshot of a shard's list of remembered entities, with the IDs that were added and removed. */
public record RememberedEntities(String entityType, List<String> added, List<String> removed) implements Envelope {
    public RememberedEntities {
        added = List.copyOf(added);
        removed = List.copyOf(removed);
    }
}
