package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.wire.DatagramLane;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message of the lease protocol. Each node numbers its renewals, so that receivers can recognize late messages. Every
 * message carries the sender's complete state, so the next message makes up for a lost one.
 */
public sealed interface LeaseMessage {
    /** The maximum number of claims or remaining leases in one message. */
    int MAX_NODES = 500;

    /**
     * Returns the number of the renewal that this message makes or answers, or the revision of the record that it
     * carries.
     */
    long number();

    /**
     * Returns how this message travels to {@code to}. A claim reaches the member that it names only over Artery. If just
     * TCP is cut, the claims of the two sides could otherwise cross, and leave neither side with a quorum.
     */
    default DatagramLane.Mode laneMode(NodeId to) {
        if (this instanceof Renew renewal) {
            boolean isClaimed =
                    renewal.claims().stream().anyMatch(claim -> claim.node().equals(to));
            return isClaimed ? DatagramLane.Mode.ARTERY_ONLY : DatagramLane.Mode.REQUEST;
        }
        boolean isRequest = this instanceof Poll || (this instanceof Ballot ballot && ballot.round() == 0);
        return isRequest ? DatagramLane.Mode.REQUEST : DatagramLane.Mode.ONE_WAY;
    }

    /**
     * Requests a lease and lists the members that the sender intends to down. A claim stays in effect until a later
     * renewal from the sender omits it or the sender is removed.
     *
     * @param recordRevision the revision of the sender's newest cluster record, or 0 if it has none
     * @param standing the sender's own standing
     */
    record Renew(long number, List<Claim> claims, long recordRevision, Standing standing) implements LeaseMessage {
        public Renew {
            requireNumber(number);
            requireBounded("claims", claims.size());
            claims = List.copyOf(claims);
        }
    }

    /**
     * The reply to a renewal. A voter may send a second vote for the same renewal once it can accept more of the
     * claims.
     *
     * @param grant whether the voter grants the lease
     * @param remainingLeases one entry for each claim that the voter accepts, and one for each member that another node
     *     has declared fenced
     * @param recordRevision the voter's record revision, as in {@link Renew}. The grant counts only if the receiver's
     *     record is at least as new
     * @param outlived the members that the voter has proven dead while it held a lease. Empty unless the renewal has
     *     claims and the lease is granted
     * @param confirmedNanos the time left of the voter's own confirmation of the record
     * @param standing the sender's own standing
     */
    record Vote(
            long number,
            Grant grant,
            List<RemainingLease> remainingLeases,
            long recordRevision,
            List<NodeId> outlived,
            long confirmedNanos,
            Standing standing)
            implements LeaseMessage {
        public Vote {
            requireNumber(number);
            requireBounded("remaining leases", remainingLeases.size());
            requireBounded("outlived members", outlived.size());
            remainingLeases = List.copyOf(remainingLeases);
            outlived = List.copyOf(outlived);
        }
    }

    /**
     * Asks a member to grant the leases of many others at once; see {@link LeasePolls}. Members are named by their
     * positions in the collector's roster. The sets must not be modified.
     *
     * @param number the collector's round
     * @param roster the sorted members that are polled; empty if the receiver has acknowledged {@code rosterVersion}
     * @param certificate the result of an earlier round for the receiver, if it was among the requesters
     */
    record Poll(
            long number,
            long rosterVersion,
            List<NodeId> roster,
            BitSet requesters,
            long recordRevision,
            @Nullable Certificate certificate)
            implements LeaseMessage {
        public Poll {
            requireNumber(number);
            roster = List.copyOf(roster);
        }
    }

    /**
     * The members that have granted a lease after its request had reached the collector.
     *
     * @param recordRevision the highest revision among the voters. The grants count only if the receiver has it too
     * @param confirmedNanos the longest time that was left of a voter's own confirmation of the record
     */
    record Certificate(long renewalNumber, BitSet grantors, long recordRevision, long confirmedNanos) {}

    /**
     * Answers a {@link Poll}, or requests a lease in the next one, or both.
     *
     * @param number the number of the sender's renewal
     * @param round the poll whose requesters the sender grants, or 0
     * @param rosterVersion the version of the receiver's roster that the sender has, or 0
     * @param denied the requesters that get no lease
     */
    record Ballot(
            long number,
            boolean isRequest,
            long round,
            long rosterVersion,
            List<NodeId> denied,
            long recordRevision,
            long confirmedNanos)
            implements LeaseMessage {
        public Ballot {
            requireNumber(number);
            requireBounded("denied members", denied.size());
            denied = List.copyOf(denied);
        }
    }

    /** Carries the newest cluster record to a member that may have an older one. */
    record RecordUpdate(ClusterRecord record) implements LeaseMessage {
        public RecordUpdate {
            requireNumber(record.revision());
        }

        @Override
        public long number() {
            return record.revision();
        }
    }

    /** A voter's response to a lease request. */
    enum Grant {
        /** The requester may act for one lease period from the time at which it sent the renewal. */
        GRANTED,
        /** The requester is about to be downed and gets no lease. */
        DENIED
    }

    private static void requireNumber(long number) {
        if (number < 1) {
            throw new IllegalArgumentException("number must be at least 1, was " + number);
        }
    }

    private static void requireBounded(String name, int size) {
        if (size > MAX_NODES) {
            throw new IllegalArgumentException(name + " must be at most " + MAX_NODES + ", were " + size);
        }
    }

    /**
     * A request that voters stop granting leases to a member that the sender intends to down.
     *
     * @param node the member to be downed
     * @param kind the reason for the claim
     */
    record Claim(NodeId node, Kind kind) {
        /** The reason why a member is to be downed. */
        public enum Kind {
            /** The member is unreachable, and the claimant is on the surviving side. */
            UNREACHABLE,
            /**
             * The claimant presumes that the member is dead. A voter accepts this claim only if it has proof of the
             * death, or misses the member's renewals too. Without proof, it still waits for its grant to expire.
             */
            DEAD,
            /**
             * A supervisor or a file lock shows that the member's process has exited. Voters accept this claim without
             * a check.
             */
            EXIT_REPORTED,
            /**
             * The member can no longer act and is about to be downed. Its entities may start elsewhere as soon as it is
             * removed.
             */
            FENCED
        }
    }

    /**
     * A voter's promise to grant a member no more leases, with the time for which its last grant may remain valid.
     *
     * @param node the claimed member
     * @param remainingNanos the time left when the vote was sent; 0 if the grant has expired or the member is dead
     */
    record RemainingLease(NodeId node, long remainingNanos) {
        /** The upper bound on the remaining time, which is one hour. */
        public static final long MAX_NANOS = 3_600_000_000_000L;

        public RemainingLease {
            if (remainingNanos < 0 || remainingNanos > MAX_NANOS) {
                throw new IllegalArgumentException(
                        "remainingNanos must be between 0 and an hour, was " + remainingNanos);
            }
        }
    }
}
