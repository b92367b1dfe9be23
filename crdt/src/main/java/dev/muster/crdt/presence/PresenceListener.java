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
 * Delivers presence diffs to one listener of a topic.
 *
 * <p>It keeps the last delivered {@link PresenceState} and compares it with the current one. The cost of a diff is
 * therefore proportional to the change, and sessions that joined and left in between are not reported. When the last
 * session of a key leaves, the report is delayed until the grace period ends or the key returns. Must be run serially.
 */
final class PresenceListener implements Runnable {
    private static final Comparator<Entry> ORDER =
            Comparator.comparing(Entry::key).thenComparing(Entry::session);

    private final PresenceTopic topic;
    private final long graceNanos;
    private final Consumer<Diff> listener;
    private boolean hasDeliveredInitialDiff;
    private PresenceState lastDelivered;

    /** The sessions that have left but have not been reported yet, each with the end of its grace period. */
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
            // If the listener throws, the diff counts as undelivered, and the next one is computed from the same state.
            listener.accept(diff);
        }
        hasDeliveredInitialDiff = true;
        lastDelivered = builder.current;
        pendingLeaves = builder.nextPendingLeaves;
        if (builder.hasNewPendingLeaves()) {
            timers.schedule(builder.graceEndNanos, topic::signalListeners);
        }
    }

    /** Computes the diff between the last delivered state and the current one. */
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

        /**
         * Returns true if the listener already has this session, either in an older version, which is then reported as
         * an update, or because its node was hidden for less than the grace period.
         */
        private boolean reconcileIfKnown(PresenceElement element) {
            PendingLeave old = nextPendingLeaves.remove(element.sessionId());
            if (old != null && !old.session.equals(element)) {
                left.add(new Change(old.session.entry(), Cause.UPDATED));
                joined.add(new Change(element.entry(), Cause.UPDATED));
            }
            return old != null;
        }

        /** Returns the keys that have a new session while the listener still considers an earlier one present. */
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
