package dev.muster.crdt.presence;

import dev.muster.crdt.Presence.Count;
import dev.muster.crdt.Presence.Entry;
import dev.muster.crdt.causal.DotStore;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.SortedTree;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of a topic's visible sessions in their newest versions, ordered by key and then by session ID.
 * Deriving the next snapshot costs only as much as the change, so comparing snapshots, counting, and looking up a key
 * are cheap.
 */
final class PresenceState {
    private static final Comparator<Entry> BY_SESSION =
            Comparator.comparing(Entry::key).thenComparing(Entry::session).thenComparing(Entry::node);

    private static final SortedTree.Order<PresenceElement> ORDER = (left, right) -> {
        int bySession = BY_SESSION.compare(left.entry(), right.entry());
        return bySession != 0 ? bySession : Long.compare(left.version(), right.version());
    };

    private final DotStore writes;
    private final Set<NodeId> visibleNodes;
    private final SortedTree<PresenceElement> sessions;
    private final int keyCount;

    private PresenceState(
            DotStore writes, Set<NodeId> visibleNodes, SortedTree<PresenceElement> sessions, int keyCount) {
        this.writes = writes;
        this.visibleNodes = visibleNodes;
        this.sessions = sessions;
        this.keyCount = keyCount;
    }

    static PresenceState empty(Key topic) {
        return new PresenceState(DotStore.empty(topic), Collections.emptySet(), SortedTree.empty(ORDER), 0);
    }

    /** Returns the state for the topic's new writes, showing only the sessions of the given nodes. */
    PresenceState updatedTo(DotStore newWrites, Set<NodeId> newVisibleNodes) {
        if (newWrites == writes && newVisibleNodes == visibleNodes) {
            return this;
        }
        if (sessions.isEmpty()) {
            return buildFromScratch(newWrites, newVisibleNodes);
        }
        List<PresenceElement> removed = new ArrayList<>();
        List<PresenceElement> added = new ArrayList<>();
        writes.forEachDifference(
                newWrites, write -> decodeInto(write.content(), removed), write -> decodeInto(write.content(), added));
        added.removeIf(element -> !newVisibleNodes.contains(element.entry().node()));
        forEachNodeOnlyIn(visibleNodes, newVisibleNodes, node -> decodeSessionsOf(writes, node, removed));
        forEachNodeOnlyIn(newVisibleNodes, visibleNodes, node -> decodeSessionsOf(newWrites, node, added));
        Editor editor = new Editor(this);
        removed.forEach(editor::remove);
        added.forEach(editor::add);
        return new PresenceState(newWrites, newVisibleNodes, editor.sessions, editor.keyCount);
    }

    /** Builds the state in bulk, which is faster than adding the sessions one at a time. */
    private static PresenceState buildFromScratch(DotStore writes, Set<NodeId> visibleNodes) {
        List<PresenceElement> inOrder = new ArrayList<>();
        visibleNodes.forEach(node -> decodeSessionsOf(writes, node, inOrder));
        inOrder.sort(ORDER);
        List<PresenceElement> newest = new ArrayList<>(inOrder.size());
        int keyCount = 0;
        PresenceElement last = PresenceElement.lowerBoundFor("");
        for (PresenceElement element : inOrder) {
            if (element.sessionId().equals(last.sessionId())) {
                newest.remove(newest.size() - 1);
            } else if (!element.entry().key().equals(last.entry().key())) {
                keyCount++;
            }
            newest.add(element);
            last = element;
        }
        return new PresenceState(writes, visibleNodes, SortedTree.of(ORDER, newest), keyCount);
    }

    private static void forEachNodeOnlyIn(Set<NodeId> nodes, Set<NodeId> excluded, Consumer<NodeId> visitor) {
        Set<NodeId> only = new TreeSet<>(nodes);
        only.removeAll(excluded);
        only.forEach(visitor);
    }

    private static void decodeSessionsOf(DotStore from, NodeId node, List<PresenceElement> into) {
        from.forEachStartingWith(PresenceElement.encodedPrefixOf(node), write -> decodeInto(write.content(), into));
    }

    private static void decodeInto(byte[] element, List<PresenceElement> into) {
        PresenceElement.decode(element).ifPresent(into::add);
    }

    List<Entry> entries() {
        List<Entry> entries = new ArrayList<>(sessions.size());
        sessions.forEach(element -> entries.add(element.entry()));
        return Collections.unmodifiableList(entries);
    }

    List<Entry> entries(String key) {
        List<Entry> entries = new ArrayList<>();
        sessions.forEachFrom(PresenceElement.lowerBoundFor(key), element -> {
            boolean isOfKey = element.entry().key().equals(key);
            if (isOfKey) {
                entries.add(element.entry());
            }
            return isOfKey;
        });
        return Collections.unmodifiableList(entries);
    }

    Count count() {
        return new Count(keyCount, sessions.size());
    }

    boolean hasKey(String key) {
        return hasKey(sessions, key);
    }

    boolean isNodeVisible(NodeId node) {
        return visibleNodes.contains(node);
    }

    /**
     * Passes the session versions that only this state has to {@code onlyInThis}, and those that only the other has to
     * {@code onlyInOther}.
     */
    void forEachDifference(
            PresenceState other, Consumer<PresenceElement> onlyInThis, Consumer<PresenceElement> onlyInOther) {
        sessions.forEachDifference(other.sessions, onlyInThis, onlyInOther);
    }

    private static boolean hasKey(SortedTree<PresenceElement> sessions, String key) {
        PresenceElement next = ceiling(sessions, PresenceElement.lowerBoundFor(key));
        return next != null && next.entry().key().equals(key);
    }

    /** Returns the version of this session that is in the tree, or null if there is none. */
    private static @Nullable PresenceElement findAnyVersion(
            SortedTree<PresenceElement> sessions, PresenceElement session) {
        PresenceElement next = ceiling(sessions, new PresenceElement(session.entry(), 0));
        return next != null && next.sessionId().equals(session.sessionId()) ? next : null;
    }

    private static @Nullable PresenceElement ceiling(SortedTree<PresenceElement> sessions, PresenceElement from) {
        PresenceElement[] next = {null};
        sessions.forEachFrom(from, element -> {
            next[0] = element;
            return false;
        });
        return next[0];
    }

    /** A mutable working copy, used to build the next state. */
    private static final class Editor {
        private SortedTree<PresenceElement> sessions;
        private int keyCount;

        Editor(PresenceState before) {
            this.sessions = before.sessions;
            this.keyCount = before.keyCount;
        }

        void remove(PresenceElement element) {
            SortedTree<PresenceElement> rest = sessions.without(element);
            if (rest != sessions) {
                sessions = rest;
                keyCount -= hasKey(sessions, element.entry().key()) ? 0 : 1;
            }
        }

        /**
         * Adds the element unless a newer version of its session is present. A new version can arrive while the old one
         * is still live.
         */
        void add(PresenceElement element) {
            PresenceElement existing = findAnyVersion(sessions, element);
            if (existing == null) {
                keyCount += hasKey(sessions, element.entry().key()) ? 0 : 1;
                sessions = sessions.with(element);
            } else if (existing.version() < element.version()) {
                sessions = sessions.without(existing).with(element);
            }
        }
    }
}
