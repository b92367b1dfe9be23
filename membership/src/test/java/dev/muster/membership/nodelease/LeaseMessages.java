package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.Grant;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import java.util.List;

/** Creates the messages of a voter. Unless stated, it has no record, has outlived no member and has no confirmation. */
public final class LeaseMessages {
    private LeaseMessages() {}

    public static LeaseMessage.Renew renew(long number, List<Claim> claims) {
        return renew(number, claims, 0);
    }

    public static LeaseMessage.Renew renew(long number, List<Claim> claims, long revision) {
        return new LeaseMessage.Renew(number, claims, revision, Standing.VOTER);
    }

    public static LeaseMessage.Vote vote(long number, Grant grant, List<RemainingLease> leases) {
        return vote(number, grant, leases, 0);
    }

    public static LeaseMessage.Vote vote(long number, Grant grant, List<RemainingLease> leases, long revision) {
        return vote(number, grant, leases, revision, List.of(), 0);
    }

    public static LeaseMessage.Vote vote(
            long number,
            Grant grant,
            List<RemainingLease> leases,
            long revision,
            List<NodeId> outlived,
            long confirmed) {
        return new LeaseMessage.Vote(number, grant, leases, revision, outlived, confirmed, Standing.VOTER);
    }
}
