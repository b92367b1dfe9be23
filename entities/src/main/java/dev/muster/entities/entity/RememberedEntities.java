package dev.muster.entities.entity;

import dev.muster.entityapi.protocol.Envelope;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/**
 * A journal event or snapshot of a shard's list of remembered entities, with the IDs that were added and removed.
 *
 * <p>An added entity may be marked as about to be erased, until it is added again or removed. If {@code removed} contains
 * n empty strings, the first n added IDs are marked. No entity has an empty ID, so earlier releases ignore them.
 */
public record RememberedEntities(String entityType, List<String> added, List<String> removed) implements Envelope {
    public RememberedEntities {
        added = List.copyOf(added);
        removed = List.copyOf(removed);
    }

    /** Returns a record that adds IDs, of which some are marked. */
    public static RememberedEntities adding(String entityType, Set<String> ids, Set<String> marked) {
        List<String> added = new ArrayList<>(marked);
        ids.stream().filter(id -> !marked.contains(id)).forEach(added::add);
        return new RememberedEntities(entityType, added, Collections.nCopies(marked.size(), ""));
    }

    /** Applies this change to the listed IDs, and to those of them that are marked. */
    public void applyTo(Set<String> ids, Set<String> markedIds) {
        ids.addAll(added);
        added.forEach(markedIds::remove);
        markedIds.addAll(marked());
        removed.forEach(ids::remove);
        removed.forEach(markedIds::remove);
    }

    List<String> marked() {
        return added.subList(0, Math.min(added.size(), Collections.frequency(removed, "")));
    }
}
