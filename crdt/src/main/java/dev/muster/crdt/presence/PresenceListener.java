package dev.muster.crdt.presence;

import dev.muster.crdt.Presence.Cause;
import dev.muster.crdt.Presence.Change;
import dev.muster.crdt.Presence.Diff;
import dev.muster.crdt.Presence.Entry;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * One listener of a topic: tells it what changed since it was last told. It keeps the {@link PresenceState} it last
 * told and looks only at what differs from the present one. So a diff costs what has changed, and sessions that came
 * and went in between are not seen. When the last session of a key has left, the listener is told of it after its
 * grace, or as soon as the key is back. Runs serially.
 */
final class PresenceListener implements Runnable {
    private static final Comparator<Entry> ORDER =
            Comparator.comparing(Entry::key).thenComparing(Entry::session);

    private final PresenceTopic topic;
    private final long graceNanos;
    private final Consumer<Diff> listener;
    private boolean hasDeliveredInitialDiff;
    private PresenceState lastDelivered;

    /** Sessions that have left and that the listener was not told of yet, each with when it has to be. */
    private Map<PresenceElement.SessionId, PendingLeave> pendingLeaves = new TreeMap<>();

    private record PendingLeave(PresenceElement session, long graceEndNanos) {}

    PresenceListener(PresenceTopic topic, long graceNanos, Consumer<Diff> listener) {
        this.topic = topic;
        this.graceNanos = graceNanos;
        this.listener = listener;
        this.lastDelivered = topic.emptyState();
    }

    @Override
    public void run() {
        PresenceTimers timers = topic.topics().timers();
        DiffBuilder builder = new DiffBuilder(topic.currentState(), timers.nowNanos());
        Diff diff = builder.buildDiff();
        if (!hasDeliveredInitialDiff || !diff.isEmpty()) {
            // If this throws, the listener has not taken the diff, and the next one starts from the same state.
            listener.accept(diff);
        }
        hasDeliveredInitialDiff = true;
        lastDelivered = builder.current;
        pendingLeaves = builder.nextPendingLeaves;
        if (builder.hasNewPendingLeaves()) {
            timers.schedule(builder.graceEndNanos, topic::signalListeners);
        }
    }

    /** From what the listener was told to what is now. */
    private final class DiffBuilder {
        private final PresenceState current;
        private final long nowNanos;
        private final long graceEndNanos;
        private final Map<PresenceElement.SessionId, PendingLeave> nextPendingLeaves = new TreeMap<>(pendingLeaves);
        private final List<PresenceElement> appeared = new ArrayList<>();
        private final List<Change> joined = new ArrayList<>();
        private final List<Change> left = new ArrayList<>();

        DiffBuilder(PresenceState current, long nowNanos) {
            this.current = current;
            this.nowNanos = nowNanos;
            this.graceEndNanos = nowNanos + graceNanos;
            lastDelivered.forEachDifference(
                    current,
                    gone -> nextPendingLeaves.put(gone.sessionId(), new PendingLeave(gone, graceEndNanos)),
                    appeared::add);
        }

        Diff buildDiff() {
            appeared.removeIf(this::reconcileIfKnown);
            Set<String> returnedKeys = findReturnedKeys();
            appeared.forEach(element -> joined.add(new Change(
                    element.entry(), returnedKeys.contains(element.entry().key()) ? Cause.RETURNED : Cause.JOINED)));
            nextPendingLeaves.values().removeIf(pendingLeave -> reportLeaveIfDue(pendingLeave, returnedKeys));
            joined.sort(Comparator.comparing(Change::entry, ORDER));
            left.sort(Comparator.comparing(Change::entry, ORDER));
            return new Diff(joined, left);
        }

        /** Another version of a session, or one whose node was hidden for less than the grace. */
        private boolean reconcileIfKnown(PresenceElement element) {
            PendingLeave old = nextPendingLeaves.remove(element.sessionId());
            if (old != null && !old.session.equals(element)) {
                left.add(new Change(old.session.entry(), Cause.UPDATED));
                joined.add(new Change(element.entry(), Cause.UPDATED));
            }
            return old != null;
        }

        /** The keys that have a new session in the place of one that the listener still takes for present. */
        private Set<String> findReturnedKeys() {
            Set<String> keys = new TreeSet<>();
            if (graceNanos > 0 && !appeared.isEmpty()) {
                nextPendingLeaves
                        .values()
                        .forEach(pendingLeave ->
                                keys.add(pendingLeave.session.entry().key()));
                Set<String> newKeys = new TreeSet<>();
                appeared.forEach(element -> newKeys.add(element.entry().key()));
                keys.retainAll(newKeys);
            }
            return keys;
        }

        private boolean reportLeaveIfDue(PendingLeave pendingLeave, Set<String> returnedKeys) {
            Entry entry = pendingLeave.session.entry();
            boolean hasLeft = current.hasKey(entry.key()) || nowNanos >= pendingLeave.graceEndNanos;
            if (hasLeft) {
                left.add(new Change(
                        entry, returnedKeys.contains(entry.key()) ? Cause.RETURNED : leaveCauseFor(entry.node())));
            }
            return hasLeft;
        }

        private Cause leaveCauseFor(NodeId node) {
            if (current.isNodeVisible(node)) {
                return Cause.LEFT;
            }
            return topic.topics().hasDeparted(node) ? Cause.NODE_GONE : Cause.NODE_SILENT;
        }

        boolean hasNewPendingLeaves() {
            return nextPendingLeaves.values().stream()
                    .anyMatch(pendingLeave -> pendingLeave.graceEndNanos == graceEndNanos);
        }
    }
}
