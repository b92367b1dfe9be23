package dev.muster.entities.entity;

import dev.muster.entities.foundation.request.WireFields;
import dev.muster.entityapi.protocol.Envelope;
import dev.muster.membership.legacy.EmptyEntityIds;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import java.util.List;
import java.util.Set;

/**
 * A journal event or snapshot of a shard's list of remembered entities, with the IDs that were added and removed.
 *
 * @param marked those of the added entities that are about to be erased, until they are added again or removed
 * @param skipped the extensions of a newer release
 */
public record RememberedEntities(
        String entityType, List<String> added, List<String> removed, List<String> marked, Extensions skipped)
        implements Envelope {
    private static final int MARKED = 1;
    private static final int LAST_TAG = MARKED;

    public RememberedEntities {
        added = List.copyOf(added);
        removed = List.copyOf(removed);
        marked = List.copyOf(marked);
    }

    /** Creates a change without marks. */
    public RememberedEntities(String entityType, List<String> added, List<String> removed) {
        this(entityType, added, removed, List.of(), Extensions.NONE);
    }

    /** Returns a change that adds {@code ids} to the list and marks the subset {@code marked}. */
    public static RememberedEntities adding(
            String entityType, Set<String> ids, Set<String> marked, Extensions skipped) {
        return new RememberedEntities(entityType, List.copyOf(ids), List.of(), List.copyOf(marked), skipped);
    }

    /** Applies this change to the listed IDs, and to those of them that are marked. */
    public void applyTo(Set<String> ids, Set<String> markedIds) {
        ids.addAll(added);
        added.forEach(markedIds::remove);
        markedIds.addAll(marked);
        removed.forEach(ids::remove);
        removed.forEach(markedIds::remove);
    }

    public void write(FrameWriter out) {
        WireFields.write(added, out.writeString(entityType));
        WireFields.write(removed, out);
        (marked.isEmpty() ? skipped : skipped.with(Extension.required(MARKED, ids -> WireFields.write(marked, ids))))
                .write(out);
    }

    public static RememberedEntities read(FrameReader in) {
        String entityType = WireFields.readName(in);
        List<String> added = WireFields.readNames(in);
        List<String> removed = WireFields.readNames(in);
        if (in.version() == 1) {
            return new RememberedEntities(
                    entityType,
                    added,
                    EmptyEntityIds.realIds(removed),
                    EmptyEntityIds.marked(added, removed),
                    Extensions.NONE);
        }
        Extensions extensions = Extensions.read(in, LAST_TAG);
        FrameReader marked = extensions.find(MARKED);
        return new RememberedEntities(
                entityType,
                added,
                removed,
                marked == null ? List.of() : WireFields.readNames(marked),
                extensions.above(LAST_TAG));
    }
}
