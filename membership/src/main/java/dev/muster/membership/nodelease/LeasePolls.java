package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.exit.DeadMemberTracker;
import dev.muster.membership.nodelease.LeaseMessage.Ballot;
import dev.muster.membership.nodelease.LeaseMessage.Certificate;
import dev.muster.membership.nodelease.LeaseMessage.Poll;
import dev.muster.membership.record.RecordConfirmation;
import dev.muster.membership.record.RecordedVoters;
import dev.muster.membership.rules.PlantedFaults;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Renews leases in a large cluster with a constant number of messages for each member. Every member remains a voter, but
 * one ballot grants the leases of all the others.
 *
 * <pre>{@code
 * member X                 collector                  every member
 *    |--- ballot, request ---->|                           |
 *    |                         |--- poll, which lists X -->|  grants X, unless it would deny a renewal
 *    |                         |<-------- ballot ----------|
 *    |<-- poll, certificate ---|                           |
 * counts the grantors in its own view
 * }</pre>
 *
 * <p>The three steps overlap, so each round has one poll and one ballot for each member. Every grant follows the request,
 * as with a direct renewal, and no node relies on the collector's clock or view. A request waits for the next poll, so
 * the lease begins one interval after it, and {@link LeaseGrantor} treats the grant as that much younger.
 *
 * <p>This class is the voter's and the requester's side. {@link CollectorChoice} selects the collectors, and
 * {@link PollCollector} runs this node's own polls. Not thread safe.
 */
public final class LeasePolls {
    private static final long UID_MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final NodeId self;
    private final PlantedFaults faults;
    private final long intervalNanos;
    private final LeaseHolder holder;
    private final LeaseGrantor grantor;
    private final RecordedVoters recordedVoters;
    private final RecordConfirmation confirmation;
    private final DeadMemberTracker deadMembers;
    private final PollCollector collector;
    private final CollectorChoice choice;

    /** The members that this node has heard from, and the node itself. */
    private final SortedSet<NodeId> participants = new TreeSet<>();

    private final SortedMap<NodeId, LastPoll> lastPolls = new TreeMap<>();
    private final SortedMap<Long, Long> requestSentNanos = new TreeMap<>();
    private Census census = Census.EMPTY;
    private SortedSet<NodeId> suspected = Collections.emptySortedSet();
    private long requestNumber;
    private long requestNanos;

    /** The latest certificate that a voter with a newer cluster record has signed. It counts once that record arrives. */
    private @Nullable EarlyCertificate earlyCertificate;

    private record EarlyCertificate(NodeId collector, Certificate certificate, List<NodeId> roster) {}

    private record LastPoll(long round, long rosterVersion, List<NodeId> roster, long receivedNanos) {}

    /** What the polls need from the state machine during one input. */
    public interface Context extends LeaseOutputs {
        /** Returns the number for a new renewal. */
        long nextRenewalNumber();

        /** Returns the members that are about to be downed although no claim names them. */
        Collection<NodeId> inheritedVictims();
    }

    public LeasePolls(
            NodeId self,
            DowningSettings settings,
            LeaseHolder holder,
            LeaseGrantor grantor,
            RecordedVoters recordedVoters,
            RecordConfirmation confirmation,
            DeadMemberTracker deadMembers,
            PlantedFaults faults,
            long nowNanos) {
        this.self = self;
        this.faults = faults;
        this.intervalNanos = settings.renewInterval().toNanos();
        this.holder = holder;
        this.grantor = grantor;
        this.recordedVoters = recordedVoters;
        this.confirmation = confirmation;
        this.deadMembers = deadMembers;
        this.collector = new PollCollector(settings, numberBase(self), nowNanos);
        this.choice = new CollectorChoice(self, settings, this::isPreferred, nowNanos);
    }

    /**
     * Returns the number after which a node's renewals and polls begin. It depends on the uid, because an answer is sent
     * to an address, and one for an earlier node at that address must not be taken for a grant.
     */
    public static long numberBase(NodeId node) {
        return (node.uid() * UID_MULTIPLIER) >>> (Long.SIZE - 41);
    }

    public void onViewChanged(Census next, SortedSet<NodeId> nextSuspected) {
        census = next;
        suspected = nextSuspected;
        participants.add(self);
        participants.removeIf(node -> !next.isIn(node));

        lastPolls.keySet().retainAll(participants);
        collector.retainMembers(participants);
    }

    public void onVote(NodeId from) {
        participants.add(from);
    }

    /** Returns whether this node obtains its routine renewals through polls. It answers those of others in any case. */
    public boolean isActive() {
        return ClusterSize.isLarge(census.voters().size(), faults);
    }

    /** Asks another collector and sends this node's own polls, as far as these are due. */
    public void tick(long nowNanos, Context context) {
        countEarlyCertificate(nowNanos);
        // A joiner waits until it has heard from the members, or it would choose itself.
        if (isActive() && (2 * participants.size() > census.voters().size() || Standing.isVoter(census, self))) {
            choice.solicitIfDue(nowNanos, participants, holder.expiryNanos() - nowNanos)
                    .ifPresent(candidate -> sendBallot(nowNanos, candidate, true, 0, List.of(), context));
        }
        if (collector.isAboutToBegin(nowNanos) && !choice.mayBeginPolling(nowNanos, participants)) {
            collector.discardOldRequests(nowNanos);
            return;
        }
        List<Poll> ownPolls = new ArrayList<>();
        collector.tick(nowNanos, participants, holder.jointQuorum()::isQuorum, revision(), (to, message) -> {
            if (to.equals(self)) {
                ownPolls.add((Poll) message);
            } else if (!deadMembers.isDead(to)) {
                context.send(to, message);
            }
        });
        ownPolls.forEach(poll -> onPoll(nowNanos, self, poll, context));
    }

    private boolean isPreferred(NodeId node) {
        return census.isCertain(node) && !suspected.contains(node) && !deadMembers.isDead(node);
    }

    public void onBallot(long nowNanos, NodeId from, Ballot ballot) {
        participants.add(from);
        collector.onBallot(nowNanos, from, ballot);
    }

    public void onPoll(long nowNanos, NodeId from, Poll poll, Context context) {
        participants.add(from);
        lastPolls
                .values()
                .removeIf(last -> nowNanos - last.receivedNanos() > PollCollector.MAX_OPEN_ROUNDS * intervalNanos);
        LastPoll last = lastPolls.get(from);
        if (last != null && poll.number() < last.round()) {
            // The poll has been overtaken, but its certificate is not sent again.
            if (poll.rosterVersion() == last.rosterVersion()) {
                onCertificate(nowNanos, from, poll.certificate(), last.roster());
            }
            return;
        }
        List<NodeId> roster =
                last != null && last.rosterVersion() == poll.rosterVersion() ? last.roster() : poll.roster();
        lastPolls.put(from, new LastPoll(poll.number(), roster.isEmpty() ? 0 : poll.rosterVersion(), roster, nowNanos));
        boolean isRequest = isActive() && choice.onPoll(nowNanos, from);
        onCertificate(nowNanos, from, poll.certificate(), roster);
        // A repeated poll is answered again, because the first ballot may have been lost.
        List<NodeId> denied = select(roster, poll.requesters());
        Collection<NodeId> victims = context.inheritedVictims();
        denied.removeIf(
                node -> node.equals(self) || (census.isIn(node) && grantor.grantPolled(nowNanos, node, victims)));
        boolean isVote = !roster.isEmpty() && denied.size() <= LeaseMessage.MAX_NODES;
        sendBallot(nowNanos, from, isRequest, isVote ? poll.number() : 0, isVote ? denied : List.of(), context);
    }

    private void onCertificate(long nowNanos, NodeId from, @Nullable Certificate certificate, List<NodeId> roster) {
        if (certificate != null && !roster.isEmpty()) {
            countEarlyCertificate(nowNanos);
            if (certificate.recordRevision() > revision()) {
                earlyCertificate = new EarlyCertificate(from, certificate, roster);
            } else {
                countCertificate(nowNanos, from, certificate, roster);
            }
        }
    }

    /** Each join changes the record, so dropping such certificates would let a few joins in a row end the lease. */
    private void countEarlyCertificate(long nowNanos) {
        EarlyCertificate early = earlyCertificate;
        if (early != null && early.certificate().recordRevision() <= revision()) {
            earlyCertificate = null;
            countCertificate(nowNanos, early.collector(), early.certificate(), early.roster());
        }
    }

    /** Counts the grants under the same conditions as direct ones. */
    private void countCertificate(long nowNanos, NodeId from, Certificate certificate, List<NodeId> roster) {
        SortedSet<NodeId> grantors = new TreeSet<>(select(roster, certificate.grantors()));
        grantors.removeIf(
                node -> !census.isIn(node) || (recordedVoters.hasRecord() && grantor.hasAcceptedClaimOn(node)));
        confirmation.onVote(certificate.renewalNumber(), certificate.confirmedNanos());
        long startDelayNanos = mayDelayStart() ? intervalNanos : 0;
        boolean isQuorum = holder.onCertificate(nowNanos, certificate.renewalNumber(), grantors, startDelayNanos);
        if (isQuorum) {
            Long sentNanos = requestSentNanos.get(certificate.renewalNumber());
            choice.onQuorum(nowNanos, from, sentNanos == null ? Long.MAX_VALUE : nowNanos - sentNanos);
        }
    }

    /**
     * Returns whether every voter allows for the later start of a polled lease when the voters change. It does if its
     * view is large, which the members that have been up guarantee.
     */
    private boolean mayDelayStart() {
        return ClusterSize.isLarge(census.settled().size(), faults);
    }

    private static List<NodeId> select(List<NodeId> roster, BitSet positions) {
        List<NodeId> selected = new ArrayList<>();
        for (int index = positions.nextSetBit(0);
                index >= 0 && index < roster.size();
                index = positions.nextSetBit(index + 1)) {
            selected.add(roster.get(index));
        }
        return selected;
    }

    private void sendBallot(
            long nowNanos, NodeId to, boolean isRequest, long round, List<NodeId> denied, Context context) {
        if (requestNumber == 0 || (isRequest && nowNanos - requestNanos >= intervalNanos / 5)) {
            requestNumber = context.nextRenewalNumber();
            requestNanos = nowNanos;
            requestSentNanos.put(requestNumber, nowNanos);
            requestSentNanos
                    .values()
                    .removeIf(sentNanos -> nowNanos - sentNanos > DowningSettings.RENEWALS_PER_LEASE * intervalNanos);
            holder.onRequestSent(nowNanos, requestNumber);
            if (recordedVoters.hasRecord()) {
                confirmation.onRenewalSent(nowNanos, requestNumber);
            }
        }
        LastPoll last = lastPolls.get(to);
        Ballot ballot = new Ballot(
                requestNumber,
                isRequest,
                round,
                last == null ? 0 : last.rosterVersion(),
                denied,
                revision(),
                confirmation.ownRemainingNanos(nowNanos));
        if (to.equals(self)) {
            collector.onBallot(nowNanos, self, ballot);
        } else {
            context.send(to, ballot);
        }
    }

    private long revision() {
        return recordedVoters.record().revision();
    }
}
