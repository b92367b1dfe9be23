package dev.muster.sharding.foundation.schema;

import dev.muster.membership.wire.Pure;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Tells whether a stored component that this release lacks is from its past or from its future (ADR 78). Immutable.
 *
 * <p>A component is <em>newer</em> if this release's form of the record was in use before the component was, so that
 * this release is the one that the other would be rolled back to. So is one whose rollout never ended, and one that was
 * newer for the previous release. Any other component was removed on purpose, as is one that the record declares as
 * dropped.
 *
 * @param newer the components whose values must be kept, because the release that added them may return
 * @param removed the components whose values may be discarded
 */
@Pure
public record ComponentHistory(SortedSet<UnreadComponent> newer, Set<UnreadComponent> removed) {
    public static final ComponentHistory EMPTY = new ComponentHistory(new TreeSet<>(), Set.of());

    public ComponentHistory {
        newer = Collections.unmodifiableSortedSet(new TreeSet<>(newer));
        removed = Set.copyOf(removed);
    }

    /**
     * Compares a release with all that have used the store.
     *
     * @param settled the releases whose rollout has ended, in the order of their first one
     * @param others the releases that have joined without that
     * @param recent those of all these releases whose components the contract has not recorded yet
     * @param recorded the names of the components that were newer at the end of the last rollout
     */
    public static ComponentHistory of(
            EntitySchema reader,
            List<EntitySchema> settled,
            List<EntitySchema> others,
            List<EntitySchema> recent,
            Set<String> recorded) {
        Set<UnreadComponent> removed = new HashSet<>();
        SortedSet<UnreadComponent> newer = new TreeSet<>();
        Set<String> earlierForms = new HashSet<>();
        for (EntitySchema writer : settled) {
            SchemaComparison.Overlap overlap = SchemaComparison.findOverlap(writer, reader);
            for (UnreadComponent component : overlap.unread()) {
                if (!newer.contains(component) && !removed.contains(component)) {
                    boolean isNewer =
                            earlierForms.contains(component.recordName()) || recorded.contains(component.name());
                    (isNewer ? newer : removed).add(component);
                }
            }
            earlierForms.addAll(overlap.sameRecords());
        }
        others.forEach(writer ->
                newer.addAll(SchemaComparison.findOverlap(writer, reader).unread()));
        newer.removeAll(removed);
        Set<UnreadComponent> unrecorded = new HashSet<>();
        recent.forEach(writer ->
                unrecorded.addAll(SchemaComparison.findOverlap(writer, reader).unread()));
        newer.removeIf(component -> {
            boolean mayReturn = unrecorded.contains(component) || recorded.contains(component.name());
            return (!mayReturn || reader.declaresDropOf(component)) && removed.add(component);
        });
        return new ComponentHistory(newer, removed);
    }

    /** Returns whether a component is newer, also if its record is part of a legacy version. */
    public boolean isNewer(UnreadComponent component) {
        return newer.stream()
                .anyMatch(known -> known.recordName().equals(component.recordName())
                        && known.name().equals(component.name()));
    }
}
