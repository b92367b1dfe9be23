package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.DowningSettings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which collectors this node asks for its lease. All members rank the candidates alike and ask the best one that
 * is polling, so they normally share one collector, and any other stops for lack of requests.
 *
 * <p><b>Silence starts a search</b>, which the next poll ends. If the last certificates were prompt, the network is fast and
 * the lease can be saved. The members then ask the successor, spread over the next three candidates, and then over the next
 * nine. Any one that polls serves them all, so three messages from each member survive the loss of thirteen collectors.
 * Otherwise, they ask one candidate at a time, and allow for how late polls have been.
 *
 * <p><b>Lateness starts no search.</b> The collector may be the only slow node, or may not reach a quorum, so one
 * <i>rival</i> gets a short trial. If quorums arrive but stay late, the slowness is shared, and the next trial waits.
 *
 * <p>Not thread safe.
 */
final class CollectorChoice {
    /** The number of candidates over which the members spread in each quick attempt of a search. */
    private static final List<Integer> SPREADS = List.of(1, 3, 9);

    private static final int INTERVALS_PER_TRIAL = 4;

    private static final int INTERVALS_BETWEEN_TRIALS = 24;
    private static final int MAX_JITTER_INTERVALS = 6;

    /** This many prompt certificates in a row end a trial, and the pause after it. */
    private static final int PROMPT_UNTIL_HEALTHY = 4;

    private final NodeId self;
    private final long intervalNanos;
    private final Comparator<NodeId> ranking;
    private final Predicate<NodeId> isPreferred;
    private final SortedMap<NodeId, Long> recentPolls = new TreeMap<>();

    /** The collector whose certificates have last given this node its lease. */
    private @Nullable NodeId current;

    private long currentSuccessNanos;
    private boolean isCurrentGoodEnough;

    /** How many certificates of the current collector have come without delay, in a row and since the last search. */
    private int promptCertificates;

    /** The sender of the last poll that this node answered with a request, and the time of that poll. */
    private @Nullable NodeId lastPoller;

    private long lastPollNanos;

    /** How late polls have recently been. */
    private long jitterNanos;

    /** The number of candidates asked in the running search, or 0 if there is none. */
    private int attempts;

    private long lastAttemptNanos;

    /** Until this time, requests may still arrive from a search that a poll has ended. */
    private long staleRequestsUntilNanos;

    private @Nullable NodeId rival;
    private int trials;
    private long trialEndNanos;
    private boolean hasQuorumInTrial;
    private long earliestTrialNanos;

    /** This node starts no further collector while other members are trying one, or have just done so. */
    private long earliestOwnTrialNanos;

    /** When a trial is due if no certificate arrives in time. */
    private long certificateDueNanos;

    /**
     * Creates the choice of a node that has no collector yet.
     *
     * @param isPreferred tests whether a member is up and not suspected
     */
    CollectorChoice(NodeId self, DowningSettings settings, Predicate<NodeId> isPreferred, long nowNanos) {
        this.self = self;
        this.intervalNanos = settings.renewInterval().toNanos();
        this.isPreferred = isPreferred;
        // The hash spreads the first candidates over the hosts and zones, which the order of addresses would not.
        this.ranking = Comparator.<NodeId, Boolean>comparing(node -> !isPreferred.test(node))
                .thenComparingLong(LeasePolls::numberBase)
                .thenComparing(Comparator.naturalOrder());
        this.lastPollNanos = nowNanos - 3 * intervalNanos;
        this.currentSuccessNanos = nowNanos;
        this.lastAttemptNanos = nowNanos;
        this.staleRequestsUntilNanos = nowNanos;
        this.trialEndNanos = nowNanos;
        this.earliestTrialNanos = nowNanos;
        this.earliestOwnTrialNanos = nowNanos;
        this.certificateDueNanos = nowNanos + 3 * intervalNanos;
    }

    /** Notes a poll, and returns whether this node's ballot should request a lease. */
    boolean onPoll(long nowNanos, NodeId from) {
        recentPolls.put(from, nowNanos);
        recentPolls.values().removeIf(pollNanos -> nowNanos - pollNanos >= patienceNanos());
        if (nowNanos - currentSuccessNanos > 2 * patienceNanos()) {
            current = null;
        }
        if (!from.equals(current)
                && !from.equals(rival)
                && !from.equals(Collections.min(recentPolls.keySet(), ranking))) {
            if (isCurrentGoodEnough && nowNanos - currentSuccessNanos < 3 * intervalNanos) {
                return false;
            }
            earliestOwnTrialNanos = nowNanos + INTERVALS_BETWEEN_TRIALS * intervalNanos;
            if (rival != null || nowNanos - earliestTrialNanos < 0) {
                return false;
            }
            // Joining the trial of another member keeps all of them in step, so that their pauses overlap.
            startTrial(nowNanos, from);
        }
        long gapNanos = Math.min(nowNanos - lastPollNanos, (MAX_JITTER_INTERVALS + 1) * intervalNanos);
        if (from.equals(lastPoller)) {
            jitterNanos = Math.max(gapNanos - intervalNanos, jitterNanos - jitterNanos / 8);
        }
        if (attempts > 0 || lastPoller == null) {
            attempts = 0;
            promptCertificates = 0;
            staleRequestsUntilNanos = nowNanos + gapNanos;
            certificateDueNanos = nowNanos + 3 * intervalNanos;
        }
        lastPoller = from;
        lastPollNanos = nowNanos;
        return true;
    }

    private long patienceNanos() {
        return 3 * intervalNanos + jitterNanos;
    }

    /**
     * Notes a certificate with a quorum. It is judged by the age of its request, and not by whether it has extended the
     * lease, because two equally slow collectors overtake each other.
     */
    void onQuorum(long nowNanos, NodeId from, long requestAgeNanos) {
        hasQuorumInTrial = true;
        if (requestAgeNanos >= DowningSettings.RENEWALS_PER_LEASE * intervalNanos) {
            return;
        }
        certificateDueNanos = nowNanos + patienceNanos();
        // A request normally waits for one poll, and its certificate for the next.
        boolean isPrompt = requestAgeNanos <= intervalNanos * 5 / 2;
        boolean isGoodEnough = requestAgeNanos <= intervalNanos * 7 / 2;
        boolean isBetter = current == null
                || (ranking.compare(from, current) < 0
                        ? isGoodEnough || promptCertificates == 0
                        : isPrompt && (from.equals(rival) || promptCertificates == 0))
                || nowNanos - currentSuccessNanos > patienceNanos()
                || !recentPolls.containsKey(current);
        if (isBetter || from.equals(current)) {
            int earlier = from.equals(current) ? promptCertificates : 0;
            promptCertificates = isPrompt ? Math.min(earlier + 1, PROMPT_UNTIL_HEALTHY) : 0;
            current = from;
            isCurrentGoodEnough = isGoodEnough;
            currentSuccessNanos = nowNanos;
        }
        if (promptCertificates == PROMPT_UNTIL_HEALTHY) {
            rival = null;
            trials = 0;
            earliestOwnTrialNanos = nowNanos;
            earliestTrialNanos = nowNanos;
        }
    }

    /**
     * Returns whether this node may begin to poll for the members that ask it. It does not if they ask because of a
     * silence that has ended here. The successor always does, because it may be on trial.
     */
    boolean mayBeginPolling(long nowNanos, SortedSet<NodeId> candidates) {
        return attempts > 0
                || nowNanos - staleRequestsUntilNanos >= 0
                || rankOthers(candidates).indexOf(self) <= 0;
    }

    /** Returns the candidate to ask now, if any. {@code remainingNanos} is what is left of this node's lease. */
    Optional<NodeId> solicitIfDue(long nowNanos, SortedSet<NodeId> candidates, long remainingNanos) {
        long waitNanos = patienceNanos();
        if (isSpreading()) {
            waitNanos = attempts == 0
                    ? intervalNanos * 3 / 2 + Math.min(jitterNanos, intervalNanos / 2)
                    : intervalNanos * 7 / 20;
        }
        if (nowNanos - (attempts == 0 ? lastPollNanos : lastAttemptNanos) >= waitNanos) {
            return search(nowNanos, candidates);
        }
        if (rival != null && nowNanos - trialEndNanos >= 0) {
            rival = null;
            earliestTrialNanos = nowNanos + (hasQuorumInTrial ? INTERVALS_BETWEEN_TRIALS * intervalNanos : 0);
            earliestOwnTrialNanos = earliestTrialNanos;
        }
        if (attempts > 0 || rival != null) {
            return Optional.empty();
        }
        if (current != null && !isPreferred.test(current) && candidates.stream().anyMatch(isPreferred)) {
            return Optional.of(startTrial(nowNanos, Collections.min(candidates, ranking)));
        }
        boolean isLate =
                (remainingNanos > 0 && remainingNanos < 2 * intervalNanos) || nowNanos - certificateDueNanos >= 0;
        return isLate && nowNanos - earliestOwnTrialNanos >= 0
                ? pick(rankOthers(candidates), trials++).map(candidate -> startTrial(nowNanos, candidate))
                : Optional.empty();
    }

    /** One prompt certificate proves little, because a newcomer's does not wait for a poll. */
    private boolean isNetworkFast() {
        return promptCertificates > 1;
    }

    private boolean isSpreading() {
        return isNetworkFast() && attempts < SPREADS.size();
    }

    private Optional<NodeId> search(long nowNanos, SortedSet<NodeId> candidates) {
        recentPolls.clear();
        int position = attempts - (isNetworkFast() ? SPREADS.size() : 0);
        if (isSpreading()) {
            position = candidates.headSet(self).size() % SPREADS.get(attempts);
            for (int spread : SPREADS.subList(0, attempts)) {
                position += spread;
            }
        }
        attempts++;
        lastAttemptNanos = nowNanos;
        // The silent collector comes last, because it may only have been cut off.
        List<NodeId> ranked = new ArrayList<>(rankOthers(candidates));
        candidates.stream().filter(this::isOwnCollector).forEach(ranked::add);
        return pick(ranked, position);
    }

    private NodeId startTrial(long nowNanos, NodeId candidate) {
        rival = candidate;
        trialEndNanos = nowNanos + INTERVALS_PER_TRIAL * intervalNanos;
        hasQuorumInTrial = false;
        return candidate;
    }

    /** Returns the candidates other than this node's collector, the best first. */
    private List<NodeId> rankOthers(SortedSet<NodeId> candidates) {
        return candidates.stream()
                .filter(node -> !isOwnCollector(node))
                .sorted(ranking)
                .toList();
    }

    private boolean isOwnCollector(NodeId node) {
        return node.equals(current == null ? lastPoller : current);
    }

    private static Optional<NodeId> pick(List<NodeId> ranked, int position) {
        return ranked.isEmpty() ? Optional.empty() : Optional.of(ranked.get(position % ranked.size()));
    }
}
