package dev.muster.membership.formation;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a node says of itself, when it changes: its standing to the group, and to people what it waits for ("this node ..."). */
final class Announcer {
    private final Candidacy candidacy;
    private final View view;
    private final Candidate candidate;
    private final Voter voter;
    private Standing.Lease lease = Standing.Lease.UNTOLD;
    private @Nullable Standing described;
    private String waiting = "";
    private String outReason = "";

    Announcer(Candidacy candidacy, View view, Candidate candidate, Voter voter) {
        this.candidacy = candidacy;
        this.view = view;
        this.candidate = candidate;
        this.voter = voter;
    }

    void mayAct(boolean hasLease) {
        lease = hasLease ? Standing.Lease.VALID : Standing.Lease.NONE;
    }

    void out(String why) {
        outReason = why;
    }

    Standing standing() {
        return described == null ? Standing.of(Standing.Kind.YOUNG) : described;
    }

    String waiting() {
        return waiting;
    }

    void announce(long nowNanos, Stage stage, Message.Maturity maturity, Target target, List<Output> outputs) {
        Standing standing = standingAt(stage, maturity, target);
        if (!standing.equals(described)) {
            described = standing;
            outputs.add(new Output.Describe(standing));
        }
        String words = words(nowNanos, stage, maturity, target);
        if (!words.equals(waiting)) {
            waiting = words;
            outputs.add(new Output.Waiting(words));
        }
    }

    private Standing standingAt(Stage stage, Message.Maturity maturity, Target target) {
        Standing.Kind mature = view.isContact() ? Standing.Kind.UNFORMED : Standing.Kind.JOINER;
        return switch (stage) {
            case FOUNDING, INVITED -> Standing.forming(target.clusterId());
            case MEMBER -> Standing.member(target.clusterId(), lease);
            case OUT -> Standing.of(Standing.Kind.OUT);
            case SEEKING, ATTEMPTING, JOINING ->
                Standing.of(maturity == Message.Maturity.YOUNG ? Standing.Kind.YOUNG : mature);
        };
    }

    /** Empty when all is well. */
    private String words(long nowNanos, Stage stage, Message.Maturity maturity, Target target) {
        String others = otherClusters(target.clusterId());
        return switch (stage) {
            case SEEKING -> seeking(nowNanos, maturity);
            case ATTEMPTING -> "asks its contact points for votes";
            case FOUNDING -> "formed a cluster and waits until it has " + candidacy.least() + " members";
            case INVITED -> "joins the cluster that " + Attempt.addresses(target.nodes()) + " forms";
            case JOINING ->
                "joins the cluster " + Long.toHexString(target.clusterId()) + " through "
                        + Attempt.addresses(target.nodes()) + others;
            case MEMBER -> others.isEmpty() ? "" : "is of the cluster " + Long.toHexString(target.clusterId()) + others;
            case OUT -> outReason;
        };
    }

    private String seeking(long nowNanos, Message.Maturity maturity) {
        if (voter.hasVoted()) {
            return "has voted for " + voter.held().to().address() + ", which tries to form a cluster";
        }
        String obstacle = candidacy.obstacle(nowNanos, view, maturity);
        return obstacle != null ? obstacle : "tries again to form a cluster soon: " + candidate.lastFailure();
    }

    private String otherClusters(long clusterId) {
        List<String> others = new ArrayList<>();
        view.clusters().forEach((id, count) -> {
            if (id != clusterId) {
                others.add(Long.toHexString(id) + " with " + count + " members seen");
            }
        });
        return others.isEmpty() ? "" : "; there is another cluster: " + String.join(", ", others);
    }
}
