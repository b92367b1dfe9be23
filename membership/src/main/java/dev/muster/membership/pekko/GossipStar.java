package dev.muster.membership.pekko;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Chooses the recipients of Pekko's gossip, so that a change or an answer causes a message, and waiting does not.
 *
 * <p>Pekko's random gossip costs messages for as long as a change takes to spread. Here the member that made the change
 * sends it to the center of a star, which is the leader. The center sends it to each member, whose reply shows that it
 * has seen it, and finally sends the complete set of those who have. A version therefore costs a member three messages.
 * In a small cluster, every member is a center, so that a change takes one hop and passes any broken link.
 *
 * <p>Each recipient reacts to a change with work of its own, so a center has only a few unanswered messages at a time
 * ({@link GossipWindow}).
 * A slow cluster thus learns of a change slowly, instead of all at once. A version is repeated at once if the
 * connection has lost messages. Pekko also drops gossip that has waited for two seconds, which leaves no evidence, so an
 * unanswered version is repeated at intervals that double. Not thread safe.
 *
 * @param <A> the address of a member
 */
final class GossipStar<A> {
    static final int MAX_SMALL_CLUSTER = 8;

    /** The complete set gets no answer, so it is spread over this many ticks. */
    static final int TICKS_FOR_COMPLETE_SET = 10;

    private static final int MIN_TICKS_BEFORE_REPEAT = 10;
    private static final int MAX_TICKS_BEFORE_REPEAT = 80;

    /** The latest copy of the current version that was sent to a member. */
    private record Copy(long sentTick, int ticksBeforeRepeat) {}

    private final A self;
    private final Map<A, Copy> copies = new HashMap<>();
    private final Set<A> sentCompleteSet = new HashSet<>();
    private final GossipWindow<A> window = new GossipWindow<>();

    private Set<A> seenBy = Set.of();
    private Set<Map.Entry<A, A>> accusations = Set.of();

    /** The members to which this node sends a version, as of the last tick. */
    private List<A> recipients = List.of();

    private Set<A> departing = Set.of();
    private boolean isCenter;
    private long tick;

    GossipStar(A self) {
        this.self = self;
    }

    /**
     * Returns the center for this node. A merely suspected leader keeps that role, because a second center would double
     * the messages of a slow cluster.
     *
     * @param candidates the leader, followed by the members that would succeed it
     */
    A chooseCenter(Map<A, PeerCondition> candidates, int clusterSize) {
        return clusterSize <= MAX_SMALL_CLUSTER
                ? self
                : candidates.keySet().stream()
                        .filter(member -> candidates.get(member) != PeerCondition.FAILED
                                && candidates.get(member) != PeerCondition.LINK_DOWN)
                        .findFirst()
                        .orElse(self);
    }

    /**
     * Records each observer with a member that it cannot reach. Pekko reports them after every gossip that it receives,
     * also if nothing has changed.
     */
    void onReachability(Collection<Map.Entry<A, A>> current) {
        Set<Map.Entry<A, A>> previous = accusations;
        accusations = Set.copyOf(current);
        if (!accusations.equals(previous)) {
            onNewVersion();
        }
    }

    /** Lets the next tick repeat what the member was sent. */
    void onMessagesLost(A member) {
        copies.remove(member);
        window.removeIf(member::equals);
        sentCompleteSet.remove(member);
    }

    /** Records that the members have changed. */
    void onNewVersion() {
        copies.clear();
        sentCompleteSet.clear();
    }

    /** Records who has seen the current version, and returns the members that get it now that others have answered. */
    List<A> onSeenChanged(Set<A> current) {
        if (!current.containsAll(seenBy)) { // The set only grows within one version, so this is a new one.
            onNewVersion();
        }
        seenBy = current;
        window.onAnswered(current);
        return takeNextRecipients();
    }

    /**
     * Advances by one tick, and returns the members that get the current gossip now.
     *
     * @param staying the other members that can answer
     * @param departing the members that are exiting or down. They do not answer, but wait for the complete set.
     */
    List<A> tick(A center, Collection<A> staying, Collection<A> departing) {
        tick++;
        this.departing = Set.copyOf(departing);
        recipients = center.equals(self)
                ? Stream.concat(departing.stream(), staying.stream()).toList()
                : List.of(center);
        isCenter = center.equals(self);
        Set<A> answering = isCenter ? new HashSet<>(staying) : Set.of(center);
        window.removeIf(member -> !answering.contains(member));
        window.tick();
        if (!isCenter || staying.stream().anyMatch(this::needsVersion)) {
            return takeNextRecipients();
        }
        List<A> next = recipients.stream()
                .filter(member -> !sentCompleteSet.contains(member))
                .limit(Math.max(GossipWindow.SIZE, recipients.size() / TICKS_FOR_COMPLETE_SET + 1))
                .toList();
        sentCompleteSet.addAll(next);
        return next;
    }

    /** First copies go before repeats, so that a few silent members cannot keep a version from the others. */
    private List<A> takeNextRecipients() {
        if (!isCenter && seenBy.stream().anyMatch(member -> !member.equals(self))) {
            // The version's author has sent the first copy to the center.
            recipients.forEach(center -> copies.putIfAbsent(center, new Copy(tick, MIN_TICKS_BEFORE_REPEAT)));
        }
        List<A> due = Stream.concat(
                        recipients.stream().filter(member -> !copies.containsKey(member)),
                        recipients.stream().filter(this::isRepeatDue))
                .filter(this::needsVersion)
                .toList();
        List<A> next = new ArrayList<>();
        for (A member : due) {
            if (!departing.contains(member) && !window.tryAdd(member)) {
                continue;
            }
            Copy previous = copies.get(member);
            int ticks = previous == null ? MIN_TICKS_BEFORE_REPEAT : 2 * previous.ticksBeforeRepeat();
            copies.put(member, new Copy(tick, Math.min(ticks, MAX_TICKS_BEFORE_REPEAT)));
            next.add(member);
        }
        return next;
    }

    /** Pekko sends nothing to a member that this node cannot reach, so no answer is awaited when it returns. */
    private boolean needsVersion(A member) {
        return !seenBy.contains(member) && !accusations.contains(Map.entry(self, member));
    }

    private boolean isRepeatDue(A member) {
        Copy copy = copies.get(member);
        return copy != null && tick - copy.sentTick() >= copy.ticksBeforeRepeat();
    }
}
