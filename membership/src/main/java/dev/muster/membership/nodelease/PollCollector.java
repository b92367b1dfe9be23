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
 * sends nothing.
 *
 * <p>If many members answer a poll at once and then no more ballots arrive, the missing ones are probably lost, and the
 * poll is repeated for those members. A member that then answers twice was only late, and gets no repeats for a while.
 *
 * <p>Not thread safe.
 */
final class PollCollector {
    /** Twice the time after which a node without votes downs itself, because late ballots must still prevent that. */
    static final int MAX_OPEN_ROUNDS = 120;

    /** A member is a newcomer if it has not been listed for this many intervals. */
    private static final int INTERVALS_UNTIL_NEWCOMER = 6;

    private static final int MAX_REPEATS = 2;
    private static final int INTERVALS_WITHOUT_REPEATS = 24;

    private final long intervalNanos;

    /** The number of each member's renewal that the next poll lists. */
    private final SortedMap<NodeId, Long> requests = new TreeMap<>();

    private final SortedMap<NodeId, Long> lastListedNanos = new TreeMap<>();
    private final SortedMap<NodeId, Respondent> respondents = new TreeMap<>();

    /** The newest round comes first. */
    private final Deque<Round> rounds = new ArrayDeque<>();

    private List<NodeId> roster = List.of();
    private long rosterVersion;
    private long roundNumber;
    private long nextPollNanos;
    private boolean hasNewcomer;
    private long lastRequestNanos;

    /** What the ballots of one member have shown. */
    private static final class Respondent {
        long rosterVersion;
        long lastBallotNanos;
        long lastRound;
        long repeatedRound;
        long noRepeatsUntilNanos;

        Respondent(long nowNanos) {
            this.noRepeatsUntilNanos = nowNanos;
        }
    }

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

        /** Whether its certificates, or newer ones, are in the current poll, after which the round is discarded. */
        boolean isCertified;

        long lastSentNanos;
        int repeats;

        /** Whether a ballot has taken so long that the missing ones may be late too. */
        boolean isSlow;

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
        this.lastRequestNanos = nowNanos;
    }

    void onBallot(long nowNanos, NodeId from, Ballot ballot) {
        Respondent respondent = respondents.computeIfAbsent(from, first -> new Respondent(nowNanos));
        if (ballot.round() != 0
                && ballot.round() == respondent.lastRound
                && ballot.round() == respondent.repeatedRound) {
            respondent.noRepeatsUntilNanos = nowNanos + INTERVALS_WITHOUT_REPEATS * intervalNanos;
        }
        respondent.rosterVersion = ballot.rosterVersion();
        respondent.lastBallotNanos = nowNanos;
        respondent.lastRound = ballot.round();
        if (ballot.isRequest()) {
            lastRequestNanos = nowNanos;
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
                round.isSlow |= nowNanos - round.lastSentNanos > intervalNanos / 5;
            }
        }
    }

    /** Returns whether this node has requests, but has not polled recently. */
    boolean isAboutToBegin(long nowNanos) {
        return !requests.isEmpty()
                && (rounds.isEmpty() || nowNanos - nextPollNanos > INTERVALS_UNTIL_NEWCOMER * intervalNanos);
    }

    void discardOldRequests(long nowNanos) {
        if (nowNanos - lastRequestNanos > intervalNanos) {
            requests.clear();
            hasNewcomer = false;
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
        // Once two rounds lack a quorum, the leases are lost anyway, and polling at the usual pace only lengthens
        // queues.
        boolean isAwaitingQuorum = !rounds.isEmpty() && !rounds.getFirst().hasQuorum;
        boolean isBehind =
                rounds.stream().limit(2).filter(round -> !round.hasQuorum).count() == 2;
        long dueNanos = nextPollNanos + (isBehind ? intervalNanos : isAwaitingQuorum ? 0 : -earlyNanos);
        if (!requests.isEmpty() && nowNanos - dueNanos >= 0) {
            startRound(nowNanos, members);
            sendPolls(roster, recordRevision, outputs);
            markCertifiedRounds();
        } else {
            waiting.addAll(selectRepeats(nowNanos));
            if (!waiting.isEmpty()) {
                sendPolls(waiting, recordRevision, outputs);
            }
        }
    }

    /** Returns the members that get the newest poll again. One that has been silent for a while is not among them. */
    private List<NodeId> selectRepeats(long nowNanos) {
        Round round = rounds.peekFirst();
        if (round == null
                || round.isSlow
                || round.repeats == MAX_REPEATS
                || nowNanos - round.lastSentNanos < intervalNanos / 3
                || 3 * round.voters.size() < roster.size()) {
            return List.of();
        }
        round.repeats++;
        round.lastSentNanos = nowNanos;
        List<NodeId> missing = new ArrayList<>();
        respondents.forEach((member, respondent) -> {
            if (!round.voters.contains(member)
                    && nowNanos - respondent.lastBallotNanos < 4 * intervalNanos
                    && nowNanos - respondent.noRepeatsUntilNanos >= 0) {
                respondent.repeatedRound = round.number;
                missing.add(member);
            }
        });
        return missing;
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
        round.lastSentNanos = nowNanos;
        rounds.removeIf(earlier -> earlier.isCertified);
        rounds.addFirst(round);
        requests.clear();
        hasNewcomer = false;
        // A tick that comes a little late does not shift the following polls.
        long delayNanos = nowNanos - nextPollNanos;
        nextPollNanos = (delayNanos >= 0 && delayNanos < intervalNanos / 2 ? nextPollNanos : nowNanos) + intervalNanos;
    }

    private void markCertifiedRounds() {
        boolean isCertified = false;
        for (Round round : rounds) {
            isCertified |= round.hasQuorum;
            round.isCertified = isCertified;
        }
        if (rounds.size() > MAX_OPEN_ROUNDS) {
            rounds.removeLast();
        }
    }

    /** Sends the poll of the newest round. */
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
            Respondent respondent = respondents.get(member);
            List<NodeId> unknownRoster =
                    respondent != null && respondent.rosterVersion == rosterVersion ? List.of() : roster;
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
        respondents.keySet().retainAll(members);
    }
}
