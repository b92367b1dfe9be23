package dev.muster.sharding.pekko;

import org.apache.pekko.cluster.Member;

/** Reads properties of cluster members that Pekko does not make public. */
public final class Members {
    private Members() {}

    /** Returns a number that is higher for a member that came up later. */
    public static int upNumber(Member member) {
        return member.upNumber();
    }
}
