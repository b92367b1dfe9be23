package dev.muster.membership.nodelease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.LeaseMajority;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.rules.DowningRule;
import dev.muster.membership.rules.PlantedFaults;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the {@link Standing} of every member, and makes this node a voter once it has finished starting. Pekko moves a
 * node to up long before that, so this class repeats Pekko's rule one step later: a member counts for its own side only
 * after every other member counts it against theirs. Every renewal and vote carries its sender's standing.
 *
 * <pre>
 * STARTING --the start has finished--&gt; STARTED --is up, and all members have granted a renewal since--&gt; VOTER
 * </pre>
 *
 * <p>A node also becomes {@code STARTED} if it is the oldest member that is up, because a cluster needs a voter, or if
 * a member lacks {@link Standing#STARTING_ROLE}, because that member counts every node that is up. Not thread safe.
 */
public final class Standings {
    private static final int FOUNDER_AGE = 1;

    private final NodeId self;
    private final boolean isEnabled;
    private final boolean needsAllGrants;
    private final SortedMap<NodeId, Standing> known = new TreeMap<>();
    private final SortedSet<NodeId> grantors = new TreeSet<>();

    /** The view as Pekko reports it, in which every member with the role is starting. */
    private Picture reported = Picture.EMPTY;

    private Standing own = Standing.STARTING;
    /** The first renewal whose grants count toward becoming a voter, or null if it has not been sent. */
    private @Nullable Long firstCountedRenewal;

    private boolean hasSeenOthers;

    public Standings(NodeId self, Strategy strategy, PlantedFaults faults) {
        this.self = self;
        // An external lease lets any side survive, and only a voter competes for it.
        this.isEnabled = !(strategy instanceof LeaseMajority) && !faults.disables(DowningRule.ONLY_STARTED_NODES_VOTE);
        this.needsAllGrants = !faults.disables(DowningRule.ALL_MEMBERS_ADMIT_A_VOTER);
    }

    public Standing own() {
        return own;
    }

    public void onViewChanged(Picture next) {
        Census census = next.census();
        if (reported.census().voters().stream()
                .anyMatch(member -> census.find(member.node()).isEmpty())) {
            // A removed member may have decided to down this node after its grant.
            grantors.clear();
            firstCountedRenewal = null;
            known.keySet().removeIf(node -> census.find(node).isEmpty());
        }
        reported = next;
        hasSeenOthers |= census.voters().size() > 1;
        if (census.voters().stream().anyMatch(member -> !hasRole(member))) {
            census.voters().stream().filter(this::hasRole).forEach(member -> advance(member.node(), Standing.STARTED));
        }
        census.find(self).ifPresent(member -> {
            if (!hasRole(member)) {
                advance(self, Standing.VOTER);
            } else if (member.phase() == Phase.UP
                    && census.voters().stream()
                            .noneMatch(other -> other.phase() == Phase.UP && other.age() < member.age())) {
                advance(self, Standing.STARTED);
            }
        });
        promoteIfGrantedByAll();
    }

    private boolean hasRole(Voter member) {
        return isEnabled && Standing.of(member) != Standing.VOTER;
    }

    public void onStartFinished() {
        advance(self, Standing.STARTED);
        promoteIfGrantedByAll();
    }

    public void onRenewalSent(long number) {
        if (own == Standing.STARTED && firstCountedRenewal == null) {
            firstCountedRenewal = number;
        }
    }

    /** Handles a message from a member, and returns whether {@link #picture} may have changed. */
    public boolean onMessage(NodeId from, LeaseMessage message) {
        if (message instanceof LeaseMessage.Renew renewal) {
            return onStandingReported(from, renewal.standing());
        } else if (message instanceof LeaseMessage.Vote vote) {
            boolean isChanged = onStandingReported(from, vote.standing());
            boolean isNewGrant = own == Standing.STARTED
                    && firstCountedRenewal != null
                    && vote.number() >= firstCountedRenewal
                    && vote.grant() == LeaseMessage.Grant.GRANTED
                    && grantors.add(from);
            return (isNewGrant && promoteIfGrantedByAll()) || isChanged;
        }
        return false;
    }

    private boolean onStandingReported(NodeId node, Standing standing) {
        return reported.census().find(node).filter(this::hasRole).isPresent() && advance(node, standing);
    }

    private boolean advance(NodeId node, Standing next) {
        Standing last = node.equals(self) ? own : known.get(node);
        if (last != null && last.compareTo(next) >= 0) {
            return false;
        }
        if (node.equals(self)) {
            own = next;
        } else {
            known.put(node, next);
        }
        return true;
    }

    /** Pekko reports members one event at a time, so a joiner may see itself up before it sees anyone else. */
    private boolean promoteIfGrantedByAll() {
        Census census = reported.census();
        return own == Standing.STARTED
                && census.hasBeenUp(self)
                && (hasSeenOthers || ownAge() == FOUNDER_AGE)
                && census.present().stream()
                        .allMatch(node -> node.equals(self) || grantors.contains(node) || !needsAllGrants)
                && advance(self, Standing.VOTER);
    }

    private int ownAge() {
        return reported.census().find(self).map(Voter::age).orElse(Voter.NOT_YET);
    }

    /** Returns the latest view, with each member's standing as far as this node has learned it. */
    public Picture picture() {
        int ownAge = ownAge();
        List<Voter> members = reported.census().voters().stream()
                .map(member -> Standing.of(member) == Standing.VOTER
                        ? member
                        : standingOf(member, ownAge).applyTo(member))
                .toList();
        return new Picture(
                new Census(members),
                reported.accusations(),
                reported.seen(),
                reported.statuses(),
                reported.isolation());
    }

    /** A younger member cannot become a voter without this node's grant, but an older one may have done so. */
    private Standing standingOf(Voter member, int ownAge) {
        if (!isEnabled) {
            return Standing.VOTER;
        }
        return member.node().equals(self)
                ? own
                : known.getOrDefault(member.node(), member.age() < ownAge ? Standing.STARTED : Standing.STARTING);
    }
}
