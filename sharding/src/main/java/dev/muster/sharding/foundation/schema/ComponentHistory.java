package dev.muster.sharding.foundation.schema;

import dev.muster.membership.wire.Pure;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Tells whether a stored component that this release lacks is from its past or from its future (ADR 19). Immutable.
 *
 * <p>A component is <em>newer</em> if this release is a rollback from one that has it, if its rollout never ended, or
 * if it was newer for the previous release. Any other component was removed on purpose, as is one that the record
 * declares as dropped.
 *
 * @param newer the components whose values must be kept, because the release that added them may return
 * @param removed the components whose values may be discarded
 * @param nullable the components in which an empty value differs from a missing one
 */
@Pure
public record ComponentHistory(
        SortedSet<UnreadComponent> newer, Set<UnreadComponent> removed, Set<UnreadComponent> nullable) {
    public static final ComponentHistory EMPTY = new ComponentHistory(new TreeSet<>(), Set.of(), Set.of());

    public ComponentHistory {
        newer = Collections.unmodifiableSortedSet(new TreeSet<>(newer));
        removed = Set.copyOf(removed);
        nullable = Set.copyOf(nullable);
    }

    /**
     * The releases that have used the store.
     *
     * @param former those whose rollout has ended, and that have been replaced
     * @param withdrawn those that had joined when the last rollout ended, or before
     * @param joined those that have joined since then
     */
    public record Writers(
            List<EntitySchema> former, EntitySchema current, List<EntitySchema> withdrawn, List<EntitySchema> joined) {}

    /**
     * Compares a release with all that have used the store.
     *
     * @param isRollback whether the reader has served here before the current release
     * @param recorded the names of the components that were newer at the end of the last rollout
     */
    public static ComponentHistory of(EntitySchema reader, Writers writers, boolean isRollback, Set<String> recorded) {
        Set<UnreadComponent> nullable = new HashSet<>();
        Set<UnreadComponent> current = findUnread(List.of(writers.current()), reader, nullable);
        Set<UnreadComponent> removed = findUnread(writers.former(), reader, nullable);
        removed.addAll(current);

        NavigableSet<UnreadComponent> newer = new TreeSet<>(findUnread(writers.joined(), reader, nullable));
        newer.removeAll(removed);
        if (isRollback) {
            newer.addAll(current);
        }
        removed.addAll(findUnread(writers.withdrawn(), reader, nullable));
        removed.stream()
                .filter(component -> recorded.contains(component.name()))
                .forEach(newer::add);

        removed.addAll(newer);
        newer.removeIf(reader::declaresDropOf);
        removed.removeAll(newer);
        return new ComponentHistory(newer, removed, nullable);
    }

    private static Set<UnreadComponent> findUnread(
            List<EntitySchema> writers, EntitySchema reader, Set<UnreadComponent> nullable) {
        Set<UnreadComponent> unread = new HashSet<>();
        for (EntitySchema writer : writers) {
            SchemaComparison.Overlap overlap = SchemaComparison.findOverlap(writer, reader);
            unread.addAll(overlap.unread());
            nullable.addAll(overlap.nullable());
        }
        return unread;
    }
}
