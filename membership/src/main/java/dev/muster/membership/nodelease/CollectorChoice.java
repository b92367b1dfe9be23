package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Split;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which collectors this node asks for its lease. All members rank the candidates alike, so they normally share
 * one collector, and move to the same successor if its certificates stop. A node asks at most four collectors at a time,
 * and tries further ones more slowly the longer it has searched, so slowness that all nodes share adds little traffic.
 * Not thread safe.
 */
final class CollectorChoice {
    /** This many candidates are tried in quick succession, which fits into what is left of the lease. */
    private static final int QUICK_ATTEMPTS = 5;

    /** After the quick attempts, a silent candidate gets this many intervals, and one that polls in vain the second number. */
    private static final int SLOW_INTERVALS = 4;

    private static final int PATIENT_INTERVALS = 24;
    private static final int MAX_SOLICITED = 2;

    private final long intervalNanos;
    private final SortedSet<NodeId> tried = new TreeSet<>();
    private final Deque<NodeId> solicited = new ArrayDeque<>();
    private final SortedMap<NodeId, Long> lastPollNanos = new TreeMap<>();
    private @Nullable NodeId current;
    private int attempts;

    /** How late polls have recently been. A candidate gets that much longer, because the slowness is probably shared. */
    private long jitterNanos;

    private long nextAttemptNanos;

    /** Polls that bring no quorum postpone the next attempt only until this time. */
    private long latestAttemptNanos;

    CollectorChoice(DowningSettings settings, long nowNanos) {
        this.intervalNanos = settings.renewInterval().toNanos();
        this.nextAttemptNanos = nowNanos;
        this.latestAttemptNanos = nowNanos;
    }

    /** Notes a poll, and returns whether this node's ballot should request a lease. */
    boolean onPoll(long nowNanos, NodeId from, Comparator<NodeId> ranking) {
        Long previousNanos = lastPollNanos.put(from, nowNanos);
        if (previousNanos != null && (from.equals(current) || solicited.contains(from))) {
            long lateNanos = Math.min(nowNanos - previousNanos - intervalNanos, 2 * intervalNanos);
            jitterNanos = Math.max(lateNanos, jitterNanos - jitterNanos / 8);
        }
        lastPollNanos.values().removeIf(pollNanos -> nowNanos - pollNanos > 2 * intervalNanos + jitterNanos);
        boolean isWanted = from.equals(current)
                || solicited.contains(from)
                || from.equals(Collections.min(lastPollNanos.keySet(), ranking));
        if (isWanted) {
            nextAttemptNanos = nowNanos
                    + Math.min(
                            attempts < QUICK_ATTEMPTS
                                    ? intervalNanos * 3 / 2 + jitterNanos
                                    : SLOW_INTERVALS * intervalNanos,
                            latestAttemptNanos - nowNanos);
        }
        return isWanted;
    }

    /** Notes a certificate with a quorum that has arrived in time. */
    void onSuccess(long nowNanos, NodeId from, Comparator<NodeId> ranking) {
        if (current == null || attempts > 0 || ranking.compare(from, current) < 0) {
            current = from;
        }
        tried.clear();
        solicited.clear();
        attempts = 0;
        nextAttemptNanos = nowNanos + intervalNanos * 3 / 2 + jitterNanos;
        latestAttemptNanos = nowNanos + 3 * intervalNanos + jitterNanos;
    }

    /** Makes the first attempt due while a successor can still save the lease. */
    void onLeaseEnding(long nowNanos) {
        if (attempts == 0) {
            nextAttemptNanos = nowNanos;
        }
    }

    /** Returns the candidate to ask next, if the certificates have stopped or the current collector is about to go. */
    Optional<NodeId> solicitIfDue(
            long nowNanos, SortedSet<NodeId> candidates, Comparator<NodeId> ranking, Predicate<NodeId> isPreferred) {
        boolean isReplacing = attempts == 0 && current != null && !isPreferred.test(current);
        if (nowNanos - nextAttemptNanos < 0
                && !(isReplacing && candidates.stream().anyMatch(isPreferred))) {
            return Optional.empty();
        }
        if (attempts == 0 && current != null) {
            tried.add(current);
        }
        if (tried.containsAll(candidates)) {
            tried.clear();
        }
        Optional<NodeId> next = Split.without(candidates, tried).stream().min(ranking);
        next.ifPresent(candidate -> {
            tried.add(candidate);
            solicited.addFirst(candidate);
            if (solicited.size() > MAX_SOLICITED) {
                solicited.removeLast();
            }
            attempts++;
            nextAttemptNanos = nowNanos
                    + (attempts < QUICK_ATTEMPTS
                            ? intervalNanos * 2 / 5 + jitterNanos
                            : SLOW_INTERVALS * intervalNanos);
            latestAttemptNanos = nowNanos + (attempts < QUICK_ATTEMPTS ? 3 : PATIENT_INTERVALS) * intervalNanos;
        });
        return next;
    }
}
