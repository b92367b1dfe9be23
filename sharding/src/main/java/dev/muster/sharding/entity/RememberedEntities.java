package dev.muster.sharding.entity;

import dev.muster.sharding.codec.Envelope;
import java.util.List;

/** An entry in the journal: which entities of a shard have come into memory, and which have left it. */
public record RememberedEntities(String entityType, List<String> added, List<String> removed) implements Envelope {
    public RememberedEntities {
        added = List.copyOf(added);
        removed = List.copyOf(removed);
    }
}
