package dev.muster.entityapi.schema;

import dev.muster.membership.wire.Pure;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The stored components that a release lacks, and which of them it may ignore (ADR 19). Immutable.
 *
 * <p>A component is <em>removed</em> if its record declares it as dropped, or if an earlier rollout has ended with its
 * removal. Any other one counts as <em>newer</em>.
 *
 * @param newer the components of events and states whose values are needed
 * @param newerInReplies the same for replies
 * @param newerFields the same for the fields and constants of Protobuf messages, wherever they are
 * @param newerEvents the {@linkplain UnreadComponent#ofEvent whole events} that a rollout may have stored
 * @param nullable the components in which even an unmarked empty value differs from a missing one
 * @param insideNewer the names of the components that the values of the newer ones can contain
 */
@Pure
public record ComponentHistory(
        SortedSet<UnreadComponent> newer,
        SortedSet<UnreadComponent> newerInReplies,
        Set<UnreadComponent> newerFields,
        Set<UnreadComponent> newerEvents,
        Set<UnreadComponent> removed,
        Set<UnreadComponent> nullable,
        Set<String> insideNewer) {
    public static final ComponentHistory EMPTY =
            new ComponentHistory(new TreeSet<>(), new TreeSet<>(), Set.of(), Set.of(), Set.of(), Set.of(), Set.of());

    /** The store keeps no schema of a withdrawn release's replies, so their components are recorded in full. */
    private static final String REPLY_MARK = "reply:";

    public ComponentHistory {
        newer = Collections.unmodifiableSortedSet(new TreeSet<>(newer));
        newerInReplies = Collections.unmodifiableSortedSet(new TreeSet<>(newerInReplies));
        newerFields = Collections.unmodifiableSortedSet(new TreeSet<>(newerFields));
        newerEvents = Collections.unmodifiableSortedSet(new TreeSet<>(newerEvents));
        removed = Set.copyOf(removed);
        nullable = Set.copyOf(nullable);
        insideNewer = Set.copyOf(insideNewer);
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
     * @param recorded the result of {@link #toRecord} at the end of the last rollout
     */
    public static ComponentHistory of(
            EntitySchema reader, Writers writers, Set<String> recorded, Set<UnreadComponent> newerFields) {
        Set<UnreadComponent> nullable = new HashSet<>();
        Set<UnreadComponent> removed = findUnread(writers.former(), reader, nullable);
        NavigableSet<UnreadComponent> newer = new TreeSet<>(findUnread(writers.joined(), reader, nullable));
        newer.removeAll(removed);
        newer.addAll(findUnread(List.of(writers.current()), reader, nullable));
        removed.addAll(findUnread(writers.withdrawn(), reader, nullable));
        newer.addAll(removed.stream()
                .filter(component -> recorded.contains(component.name()))
                .toList());

        removed.addAll(newer);
        newer.removeIf(reader::declaresDropOf);
        removed.removeAll(newer);
        Set<String> inside = new HashSet<>();
        Stream.of(writers.former(), List.of(writers.current()), writers.withdrawn(), writers.joined())
                .flatMap(List::stream)
                .forEach(writer -> newer.forEach(component -> inside.addAll(writer.findNamesInside(component.name()))));
        return new ComponentHistory(
                newer,
                findNewerInReplies(reader, writers, recorded, nullable),
                newerFields,
                findNewerEvents(reader, writers),
                removed,
                nullable,
                inside);
    }

    private static Set<UnreadComponent> findNewerEvents(EntitySchema reader, Writers writers) {
        return Stream.concat(writers.withdrawn().stream(), writers.joined().stream())
                .flatMap(writer -> writer.events().keySet().stream())
                .filter(name -> !reader.hasEvent(name))
                .map(UnreadComponent::ofEvent)
                .collect(Collectors.toSet());
    }

    /** Returns what the store has to keep at the end of a rollout, so that later releases find the same newer components. */
    public SortedSet<String> toRecord() {
        SortedSet<String> record = new TreeSet<>(insideNewer);
        newer.forEach(component -> record.add(component.name()));
        newerInReplies.forEach(component -> record.add(
                REPLY_MARK + component.storedName() + ":" + component.recordName() + ":" + component.name()));
        return record;
    }

    /** Returns the newer components of all kinds. */
    public Stream<UnreadComponent> allNewer() {
        return Stream.of(newer, newerInReplies, newerFields, newerEvents).flatMap(Set::stream);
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

    /** A component of the current release's replies is not newer, because a release may remove it without a declaration. */
    private static SortedSet<UnreadComponent> findNewerInReplies(
            EntitySchema reader, Writers writers, Set<String> recorded, Set<UnreadComponent> nullable) {
        SortedSet<UnreadComponent> newer = new TreeSet<>();
        for (EntitySchema writer : writers.joined()) {
            SchemaComparison.Overlap overlap = SchemaComparison.findOverlapInReplies(writer, reader);
            newer.addAll(overlap.unread());
            nullable.addAll(overlap.nullable());
        }
        recorded.stream()
                .filter(entry -> entry.startsWith(REPLY_MARK))
                .map(entry -> entry.split(":", 4))
                .filter(parts -> parts.length == 4)
                .forEach(parts -> newer.add(new UnreadComponent(parts[1], parts[2], parts[3])));
        if (!newer.isEmpty()) {
            newer.removeAll(SchemaComparison.findOverlapInReplies(writers.current(), reader)
                    .unread());
            newer.removeIf(reader::declaresDropOf);
        }
        return newer;
    }
}
