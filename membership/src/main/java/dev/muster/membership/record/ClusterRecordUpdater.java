package dev.muster.membership.record;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.Split;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.PlantedFaults;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the cluster record in the store up to date with the membership. It also evicts members from the record, to
 * break a tie between two halves of the voters or to continue after the death of a majority. It reads the record often
 * enough to keep the {@link RecordConfirmation} valid, and cancels any challenge that it finds. It has at most one
 * store request in flight, and sends none until it has received a first record. Not thread safe.
 */
public final class ClusterRecordUpdater {
    /** A node without a lease may have been evicted, so it reads the record once per this many renewal intervals. */
    private static final int READ_EVERY_INTERVALS = 2;
    /** The first voter reads when the confirmation has this age. The others wait twice as long, so they rarely read. */
    private static final long REFRESH_AGE_NANOS = Duration.ofSeconds(2).toNanos();

    /** Exceeds the timeout of a request. */
    private static final long MAX_FAILURE_AGE_NANOS = Duration.ofSeconds(5).toNanos();

    private static final long MAX_RETRY_DELAY_NANOS = Duration.ofMillis(500).toNanos();

    private final NodeId self;
    private final RecordedVoters recordedVoters;
    private final RecordConfirmation confirmation;
    private final RecordChallenge challenge;
    private final PlantedFaults faults;
    private final Strategy strategy;
    private final boolean isEnabled;
    /**
     * The renewal interval. Each member waits one interval longer than its predecessor before it writes, so that writes
     * rarely conflict.
     */
    private final long intervalNanos;

    private final long leaseNanos;

    private final SortedSet<NodeId> evicted = new TreeSet<>();
    private boolean isAwaitingStore = true;
    private long lastRequestNanos;
    private boolean isRecordStale;
    private long staleSinceNanos;
    /** Whether the request in flight is known to have been sent after {@link #lastRequestNanos}. */
    private boolean isRequestTimed;

    /** When the last completed request was sent, if it has failed. */
    private @Nullable Long failedRequestNanos;

    private boolean isStoreFailing;
    private boolean hasFoundChallenge;
    private boolean hasFoundOtherCluster;

    /** Collects the requests to the store. */
    public interface Requests {
        void readRecord();

        void writeRecord(ClusterRecord next);
    }

    public ClusterRecordUpdater(
            NodeId self,
            RecordedVoters recordedVoters,
            RecordConfirmation confirmation,
            DowningSettings settings,
            PlantedFaults faults,
            long nowNanos) {
        this.self = self;
        this.confirmation = confirmation;
        this.challenge = new RecordChallenge(self, settings.lease().plus(settings.guard()));
        this.faults = faults;
        this.recordedVoters = recordedVoters;
        this.strategy = settings.strategy();
        this.isEnabled = settings.usesClusterRecord();
        this.intervalNanos = settings.renewInterval().toNanos();
        this.leaseNanos = settings.lease().toNanos();
        this.lastRequestNanos = nowNanos;
    }

    /** Adopts the confirmation in a vote. */
    public void onVote(long renewalNumber, long confirmedNanos) {
        if (isEnabled) {
            confirmation.onVote(renewalNumber, confirmedNanos);
        }
    }

    /**
     * Returns whether the record is free for this cluster or shares a node with it. One shared node is enough, because
     * a node is only ever a member of one cluster. A record without voters is free, unless a cluster that has replaced
     * this one left it behind.
     */
    public boolean belongsToThisCluster(ClusterRecord storedRecord, Census census) {
        if (storedRecord.voters().isEmpty()) {
            ClusterRecord own = recordedVoters.record();
            return own.voters().isEmpty()
                    || storedRecord.revision() <= own.revision()
                    || storedRecord.clusterId() == own.clusterId();
        }
        return storedRecord.voters().contains(self)
                || storedRecord.voters().stream()
                        .anyMatch(voter -> census.find(voter).isPresent());
    }

    /** Returns the configured strategy, with the store as its tie breaker if there is a cluster record. */
    public Strategy effectiveStrategy() {
        return strategy instanceof KeepMajority majority && recordedVoters.hasRecord()
                ? new KeepMajority(majority.role(), KeepMajority.TieBreaker.STORE)
                : strategy;
    }

    /**
     * Returns the members that this node has evicted from the record or may have evicted. The node keeps its claims on
     * them until the eviction is known to have failed.
     */
    public SortedSet<NodeId> evicted() {
        return evicted;
    }

    /** Handles a reply with a record that {@linkplain #belongsToThisCluster belongs to this cluster}. */
    public void onOwnRecord(ClusterRecord stored) {
        onReply();
        hasFoundOtherCluster = false;
        hasFoundChallenge = RecordFlags.isChallenged(stored)
                && stored.revision() >= recordedVoters.record().revision();
        if (isRequestTimed && !stored.voters().isEmpty() && !RecordFlags.isChallenged(stored)) {
            confirmation.onConfirmedByStore(lastRequestNanos);
        }
    }

    /**
     * Handles a reply with the record of another cluster while this one is not recorded, as happens if nodes without a
     * store have formed it. Returns whether this cluster may take over the record.
     */
    public boolean onOtherRecord(long nowNanos, ClusterRecord stored) {
        onReply();
        hasFoundOtherCluster = true;
        challenge.onRecord(nowNanos, stored);
        return challenge.hasSucceeded();
    }

    public void onOtherClusterActive() {
        challenge.restart();
    }

    private void onReply() {
        isAwaitingStore = false;
        isStoreFailing = false;
        failedRequestNanos = null;
    }

    /** Allows the next store request, after the previous one has failed or timed out. */
    public void onRequestFailed(boolean isOutage) {
        isAwaitingStore = false;
        isStoreFailing = isOutage;
        failedRequestNanos = isRequestTimed ? lastRequestNanos : null;
        challenge.restart();
    }

    /** Discards the confirmation, including the one that a request in flight would give, because its age is unknown. */
    public void onMachineSuspended(long nowNanos) {
        isRequestTimed = false;
        failedRequestNanos = null;
        confirmation.drop(nowNanos);
    }

    /** Returns whether there is a record and the latest request for it has met an outage of the store. */
    public boolean isStoreFailing() {
        return isStoreFailing && recordedVoters.hasRecord();
    }

    /**
     * Returns whether a node without a lease may obtain one. It may have been paused through a whole challenge, so it
     * needs a confirmation first, unless it has just failed to get one: entities serve through a store outage.
     */
    public boolean mayBeginLease(long nowNanos) {
        boolean hasJustFailed = failedRequestNanos != null && nowNanos - failedRequestNanos < MAX_FAILURE_AGE_NANOS;
        return !isBlockedByOtherCluster()
                && (recordedVoters.record().voters().isEmpty() || isConfirmed(nowNanos) || hasJustFailed);
    }

    /** Returns whether no other cluster can have taken over the record, or true if there is no record. */
    public boolean isConfirmed(long nowNanos) {
        return !recordedVoters.hasRecord()
                || confirmation.isValid(nowNanos)
                || faults.disables(DowningRule.CONFIRM_RECORD);
    }

    /** Returns whether this cluster must not act until it has taken over the record from another one. */
    public boolean isBlockedByOtherCluster() {
        return hasFoundOtherCluster && recordedVoters.record().voters().isEmpty();
    }

    /**
     * Asks the store to evict {@code others}. The survivors must be half of the voters, or must all have outlived the
     * other members.
     *
     * @param agreeingVoters the survivors that grant the others no more leases, including this node
     * @param hasOutlived tests whether a voter has proven some members dead while it held a lease
     */
    public void evict(
            long nowNanos,
            Census census,
            SortedSet<NodeId> others,
            SortedSet<NodeId> agreeingVoters,
            BiPredicate<NodeId, SortedSet<NodeId>> hasOutlived,
            Requests requests) {
        if (!isEnabled
                || isAwaitingStore
                || !recordedVoters.hasRecord()
                || recordedVoters.pendingWrite().isPresent()) {
            return;
        }
        Optional<ClusterRecord> next = recordedVoters.computeEvictionRecord(others, agreeingVoters, census);
        // A tie-break leaves downed members counting against the survivors, and repeating it would change nothing.
        boolean isTieBreakUseless =
                next.isEmpty() || recordedVoters.formerMembers().containsAll(others);
        if (isTieBreakUseless) {
            SortedSet<NodeId> lost = new TreeSet<>(others);
            lost.addAll(census.down());
            next = recordedVoters.computeSurvivorRecord(
                    lost, voter -> agreeingVoters.contains(voter) && hasOutlived.test(voter, lost), census);
        }
        if (next.isPresent()) {
            evicted.addAll(others);
            requestWrite(nowNanos, next.get(), requests);
        }
    }

    /**
     * Retries a write whose outcome is unknown, writes membership changes once it is this node's turn, or cancels a
     * challenge. Otherwise, reads the record if that is due.
     */
    public void syncRecord(long nowNanos, Census census, boolean hasLease, Requests requests) {
        if (!isEnabled || isAwaitingStore) {
            return;
        }
        if (isBlockedByOtherCluster() && !challenge.hasSucceeded()) {
            challengeOtherCluster(nowNanos, census, requests);
            return;
        }
        Optional<ClusterRecord> pendingWrite = recordedVoters.pendingWrite();
        if (pendingWrite.isPresent()) {
            if (isRetryDue(nowNanos)) {
                requestWrite(nowNanos, pendingWrite.get(), requests);
            }
            return;
        }
        evicted.retainAll(recordedVoters.formerMembers());
        Optional<ClusterRecord> next = recordedVoters.computeNextRecord(census, hasLease);
        ClusterRecord current = recordedVoters.record();
        boolean isVoter = current.voters().contains(self);

        boolean mustAnswer = hasFoundChallenge
                && isVoter
                && RecordFlags.isChallenged(current)
                && !faults.disables(DowningRule.ANSWER_CHALLENGES);
        if (next.isEmpty()) {
            isRecordStale = false;
        } else if (!isRecordStale) {
            isRecordStale = true;
            staleSinceNanos = nowNanos;
        }
        if (next.isPresent() && nowNanos - staleSinceNanos >= writeDelayNanos(census)) {
            requestWrite(nowNanos, next.get(), requests);
        } else if (mustAnswer) {
            requestWrite(nowNanos, rewrite(current), requests);
        } else if (isReadDue(nowNanos, hasLease)) {
            markRequestSent(nowNanos);
            requests.readRecord();
        }
    }

    /** A node that is not a voter yet only reads, because its view may still lack the members that the record lists. */
    private void challengeOtherCluster(long nowNanos, Census census, Requests requests) {
        if (isRetryDue(nowNanos)) {
            markRequestSent(nowNanos);
            challenge
                    .nextWrite(nowNanos)
                    .filter(next -> Standing.isVoter(census, self))
                    .ifPresentOrElse(requests::writeRecord, requests::readRecord);
        }
    }

    private boolean isReadDue(long nowNanos, boolean hasLease) {
        if ((!hasLease || !recordedVoters.hasRecord())
                && nowNanos - lastRequestNanos >= READ_EVERY_INTERVALS * intervalNanos) {
            return true;
        }
        SortedSet<NodeId> voters = recordedVoters.record().voters();
        return !voters.isEmpty()
                && confirmation.ageNanos(nowNanos)
                        >= REFRESH_AGE_NANOS * (voters.first().equals(self) ? 1 : 2)
                && (!isRequestTimed || isRetryDue(nowNanos));
    }

    private boolean isRetryDue(long nowNanos) {
        return nowNanos - lastRequestNanos >= Math.min(intervalNanos, MAX_RETRY_DELAY_NANOS);
    }

    private static ClusterRecord rewrite(ClusterRecord record) {
        return record.next(record.clusterId(), record.voters(), record.out());
    }

    /**
     * Returns how long this node leaves a stale record to the other members. Pekko publishes one gossip update as one
     * event per member, so a node can see itself become up before it sees a member that joined at the same time. The
     * extra lease period lets that event arrive, which keeps the member from being recorded as removed.
     */
    private long writeDelayNanos(Census census) {
        SortedSet<NodeId> writers = recordedVoters.record().voters();
        int turn = (writers.isEmpty() ? census.settled() : Split.among(census.settled(), writers))
                .headSet(self)
                .size();
        return turn * intervalNanos + (recordedVoters.hasUnseenVoter(census) ? leaseNanos : 0);
    }

    /** Every write also cancels a challenge. */
    private void requestWrite(long nowNanos, ClusterRecord unmarked, Requests requests) {
        ClusterRecord next = RecordFlags.clear(unmarked);
        markRequestSent(nowNanos);
        recordedVoters.setPendingWrite(next);
        requests.writeRecord(next);
    }

    private void markRequestSent(long nowNanos) {
        isRequestTimed = true;
        isAwaitingStore = true;
        lastRequestNanos = nowNanos;
    }

    public void retainMembers(Collection<NodeId> members) {
        evicted.retainAll(members);
    }
}
