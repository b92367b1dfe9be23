package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.nodelease.LeaseMessage.Ballot;
import dev.muster.membership.nodelease.LeaseMessage.Certificate;
import dev.muster.membership.nodelease.LeaseMessage.Poll;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Collects grants for the members that ask this node for them. Once per renewal interval, it sends every member a poll
 * that lists the requests received since the previous one, and each ballot grants all of them at once. The next poll
 * carries the certificates. A collector has no authority, so there can be any number of them, and one without requests
 * sends nothing. Not thread safe.
 */
final class PollCollector {
    /** Twice the time after which a node without votes downs itself, because late ballots must still prevent that. */
    static final int MAX_OPEN_ROUNDS = 120;

    /** A member is a newcomer if it has not been listed for this many intervals. */
    private static final int INTERVALS_UNTIL_NEWCOMER = 6;

    private final long intervalNanos;

    /** The number of each member's renewal that the next poll lists. */
    private final SortedMap<NodeId, Long> requests = new TreeMap<>();

    private final SortedMap<NodeId, Long> lastListedNanos = new TreeMap<>();
    private final SortedMap<NodeId, Long> knownRosterVersions = new TreeMap<>();

    /** The newest round comes first. */
    private final Deque<Round> rounds = new ArrayDeque<>();

    private List<NodeId> roster = List.of();
    private long rosterVersion;
    private long roundNumber;
    private long nextPollNanos;
    private boolean hasNewcomer;

    /** One poll and the ballots that have answered it. */
    private static final class Round {
        final long number;
        final SortedMap<NodeId, Long> requests;

        /** The requesters that have no recent certificate from this collector, and so must not wait for the next poll. */
        final SortedSet<NodeId> newcomers = new TreeSet<>();

        final SortedSet<NodeId> voters = new TreeSet<>();
        final SortedMap<NodeId, List<NodeId>> deniersByRequester = new TreeMap<>();
        long recordRevision;
        long confirmedNanos;
        boolean hasUncountedBallots;
        boolean hasQuorum;

        Round(long number, SortedMap<NodeId, Long> requests) {
            this.number = number;
            this.requests = new TreeMap<>(requests);
        }
    }

    /** The rounds are numbered from {@code numberBase}, which must differ from that of earlier nodes at this address. */
    PollCollector(DowningSettings settings, long numberBase, long nowNanos) {
        this.intervalNanos = settings.renewInterval().toNanos();
        this.roundNumber = numberBase;
        this.nextPollNanos = nowNanos;
    }

    void onBallot(long nowNanos, NodeId from, Ballot ballot) {
        knownRosterVersions.put(from, ballot.rosterVersion());
        if (ballot.isRequest()) {
            requests.merge(from, ballot.number(), Math::max);
            hasNewcomer |= isNewcomer(nowNanos, from);
        }
        for (Round round : rounds) {
            if (round.number == ballot.round() && round.voters.add(from)) {
                for (NodeId requester : ballot.denied()) {
                    round.deniersByRequester
                            .computeIfAbsent(requester, first -> new ArrayList<>())
                            .add(from);
                }
                round.recordRevision = Math.max(round.recordRevision, ballot.recordRevision());
                round.confirmedNanos = Math.max(round.confirmedNanos, ballot.confirmedNanos());
                round.hasUncountedBallots = true;
            }
        }
    }

    private boolean isNewcomer(long nowNanos, NodeId member) {
        Long listedNanos = lastListedNanos.get(member);
        return listedNanos == null || nowNanos - listedNanos > INTERVALS_UNTIL_NEWCOMER * intervalNanos;
    }

    /**
     * Starts a round if one is due. Otherwise, sends the certificates that must not wait for one.
     *
     * @param members the members that answer polls, including this node
     * @param isQuorum tests voters in this node's view, which only decides when certificates are worth sending
     */
    void tick(
            long nowNanos,
            SortedSet<NodeId> members,
            Predicate<SortedSet<NodeId>> isQuorum,
            long recordRevision,
            LeaseOutputs outputs) {
        SortedSet<NodeId> waiting = countBallots(isQuorum);
        long earlyNanos = hasNewcomer ? intervalNanos * 3 / 5 : 0;
        // Polling faster than a quorum answers would only lengthen the queues in which the ballots wait.
        boolean isAwaitingQuorum = !rounds.isEmpty() && !rounds.getFirst().hasQuorum;
        long dueNanos = nextPollNanos + (isAwaitingQuorum ? intervalNanos : -earlyNanos);
        if (!requests.isEmpty() && nowNanos - dueNanos >= 0) {
            startRound(nowNanos, members);
            sendPolls(roster, recordRevision, outputs);
            discardCertifiedRounds();
        } else if (!waiting.isEmpty()) {
            sendPolls(waiting, recordRevision, outputs);
        }
    }

    /** Returns the newcomers of the rounds that have just reached a quorum. */
    private SortedSet<NodeId> countBallots(Predicate<SortedSet<NodeId>> isQuorum) {
        SortedSet<NodeId> waiting = new TreeSet<>();
        for (Round round : rounds) {
            if (round.hasUncountedBallots && !round.hasQuorum && isQuorum.test(round.voters)) {
                round.hasQuorum = true;
                waiting.addAll(round.newcomers);
            }
            round.hasUncountedBallots = false;
        }
        return waiting;
    }

    private void startRound(long nowNanos, SortedSet<NodeId> members) {
        Round round = new Round(++roundNumber, requests);
        round.requests.keySet().retainAll(members);
        for (NodeId requester : round.requests.keySet()) {
            if (isNewcomer(nowNanos, requester)) {
                round.newcomers.add(requester);
            }
            lastListedNanos.put(requester, nowNanos);
        }
        // Members forget the roster of a collector that has been idle.
        boolean hasBeenIdle = nowNanos - nextPollNanos > INTERVALS_UNTIL_NEWCOMER * intervalNanos;
        List<NodeId> nextRoster = List.copyOf(members);
        if (hasBeenIdle || !nextRoster.equals(roster)) {
            roster = nextRoster;
            rosterVersion = round.number;
        }
        rounds.addFirst(round);
        requests.clear();
        hasNewcomer = false;
        // A tick that comes a little late does not shift the following polls.
        long delayNanos = nowNanos - nextPollNanos;
        nextPollNanos = (delayNanos >= 0 && delayNanos < intervalNanos / 2 ? nextPollNanos : nowNanos) + intervalNanos;
    }

    private void discardCertifiedRounds() {
        boolean isCertified = false;
        int count = 0;
        for (Iterator<Round> newestFirst = rounds.iterator(); newestFirst.hasNext(); ) {
            isCertified |= newestFirst.next().hasQuorum;
            if (isCertified || ++count > MAX_OPEN_ROUNDS) {
                newestFirst.remove();
            }
        }
    }

    /** Sends the poll of the newest round. A member that has already answered it reads only the certificate. */
    private void sendPolls(Collection<NodeId> recipients, long recordRevision, LeaseOutputs outputs) {
        BitSet requesters = toPositions(rounds.getFirst().requests.keySet());
        SortedMap<Long, BitSet> votersByRound = new TreeMap<>();
        for (NodeId member : recipients) {
            Round round = findBestRound(member);
            Certificate certificate = round == null
                    ? null
                    : certify(
                            member,
                            round,
                            votersByRound.computeIfAbsent(round.number, key -> toPositions(round.voters)));
            List<NodeId> unknownRoster =
                    knownRosterVersions.getOrDefault(member, 0L) == rosterVersion ? List.of() : roster;
            outputs.send(
                    member,
                    new Poll(roundNumber, rosterVersion, unknownRoster, requesters, recordRevision, certificate));
        }
    }

    /** Returns the newest round with a quorum that lists the member, or else the newest one with any ballots. */
    private @Nullable Round findBestRound(NodeId member) {
        Round best = null;
        for (Round round : rounds) {
            if (round.requests.containsKey(member) && round.hasQuorum) {
                return round;
            } else if (best == null && round.requests.containsKey(member) && !round.voters.isEmpty()) {
                best = round;
            }
        }
        return best;
    }

    private Certificate certify(NodeId member, Round round, BitSet voters) {
        BitSet grantors = voters;
        List<NodeId> deniers = round.deniersByRequester.get(member);
        if (deniers != null) {
            grantors = (BitSet) voters.clone();
            grantors.andNot(toPositions(deniers));
        }
        return new Certificate(
                round.requests.getOrDefault(member, 0L), grantors, round.recordRevision, round.confirmedNanos);
    }

    private BitSet toPositions(Collection<NodeId> nodes) {
        BitSet positions = new BitSet(roster.size());
        for (NodeId node : nodes) {
            int position = Collections.binarySearch(roster, node);
            if (position >= 0) {
                positions.set(position);
            }
        }
        return positions;
    }

    void retainMembers(Collection<NodeId> members) {
        requests.keySet().retainAll(members);
        lastListedNanos.keySet().retainAll(members);
        knownRosterVersions.keySet().retainAll(members);
    }
}
