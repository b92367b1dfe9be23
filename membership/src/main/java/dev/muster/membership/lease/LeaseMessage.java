package dev.muster.membership.lease;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import java.util.List;

/**
 * What members say to each other about their leases. A node numbers its renewals; whatever arrives late is known by that. Each
 * says all that holds, so one that is lost is made up for by the next.
 */
public sealed interface LeaseMessage {
    /** The most members that one message speaks of. */
    int MAX_NODES = 500;

    /** What is said of the record by a release that knows of none. */
    long RECORD_UNSUPPORTED = -1;

    /** The number of the renewal, or of the record. */
    long number();

    /**
     * The sender asks for a lease, and says whom it would down. A claim holds until a later renewal of the sender does not
     * have it, or the sender has been removed.
     *
     * @param recordRevision the revision of the newest record that the sender knows; 0 if none, {@link #RECORD_UNSUPPORTED} if it knows of no such thing
     */
    record Renew(long number, List<Claim> claims, long recordRevision) implements LeaseMessage {
        /** Of a node that knows no record. */
        Renew(long number, List<Claim> claims) {
            this(number, claims, 0);
        }

        /** Checks all. */
        public Renew {
            requireNumber(number);
            requireBounded("claims", claims.size());
            claims = List.copyOf(claims);
        }
    }

    /**
     * The answer to a renewal; there may be a second one that says more.
     *
     * @param grant whether the sender of the renewal gets this vote
     * @param remainingLeases for each member in a claim that the voter goes along with, and for each that somebody
     *     else has cleared
     * @param recordRevision as in {@link Renew}: a vote counts only for who knows at least as much
     */
    record Vote(long number, Grant grant, List<RemainingLease> remainingLeases, long recordRevision)
            implements LeaseMessage {
        /** Of a node that knows no record. */
        Vote(long number, Grant grant, List<RemainingLease> remainingLeases) {
            this(number, grant, remainingLeases, 0);
        }

        /** Checks all. */
        public Vote {
            requireNumber(number);
            requireBounded("remaining leases", remainingLeases.size());
            remainingLeases = List.copyOf(remainingLeases);
        }
    }

    /** What the store says of who counts: for members that know an older record. */
    record RecordUpdate(ClusterRecord record) implements LeaseMessage {
        /** Checks that there is a record. */
        public RecordUpdate {
            requireNumber(record.revision());
        }

        @Override
        public long number() {
            return record.revision();
        }
    }

    /** Whether a node may act, as far as one voter is concerned. */
    enum Grant {
        /** It may, for the length of a lease from when it asked. */
        GRANTED,
        /** Somebody is about to down it. */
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
     * What a node that wants to down a member asks the others to do about it.
     *
     * @param node the member
     * @param kind on what ground
     */
    record Claim(NodeId node, Kind kind) {
        /** On what ground a member is to be downed. */
        public enum Kind {
            /** It is unreachable, and this side goes on: grant it no more leases. */
            UNREACHABLE,
            /** Its port refuses connections: if it refuses yours, too, grant it no more. */
            DEAD,
            /** Whoever started the process says that it has ended. */
            EXIT_REPORTED,
            /** It can act no more and is being downed: its entities may live elsewhere as soon as it is removed. */
            FENCED
        }
    }

    /**
     * A voter grants a member no more leases, and says for how long the last one may still be valid.
     *
     * @param node the member
     * @param remainingNanos counted from now; 0 when it can hold none any more, or is dead
     */
    record RemainingLease(NodeId node, long remainingNanos) {
        /** The longest time that can be left: an hour. */
        public static final long MAX_NANOS = 3_600_000_000_000L;

        /** Checks the time. */
        public RemainingLease {
            if (remainingNanos < 0 || remainingNanos > MAX_NANOS) {
                throw new IllegalArgumentException(
                        "remainingNanos must be between 0 and an hour, was " + remainingNanos);
            }
        }
    }
}
