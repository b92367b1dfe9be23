package dev.muster.membership.formation;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decides whether a node may ask for votes now, and if not, why. Keeps no state. */
final class Candidacy {
    private final NodeId self;
    private final FormationSettings settings;
    private final Predecessor predecessor;
    private final Set<Rule> off;

    Candidacy(NodeId self, FormationSettings settings, Predecessor predecessor, Set<Rule> off) {
        this.predecessor = predecessor;
        this.self = self;
        this.settings = settings;
        this.off = off;
    }

    /**
     * What stands in the way, as a sentence for people; null if nothing does.
     *
     * @param maturity of this node
     */
    @Nullable
    String obstacle(long nowNanos, View view, Message.Maturity maturity) {
        if (!view.hasAnswer()) {
            return "waits for the first contact points";
        }
        if (!view.isContact()) {
            return "is not among its contact points [" + Attempt.contacts(view.contacts())
                    + "], so it waits for one of them to have a cluster; " + seen(view);
        }
        String predecessorObstacle = predecessor.obstacle(nowNanos);
        if (predecessorObstacle != null) {
            return predecessorObstacle;
        }
        if (settings.initialNodes() == 1 && view.isAlone()) {
            return null;
        }
        List<NodeId> forming = view.liveOthers(Standing.Kind.FORMING);
        if (!forming.isEmpty()) {
            return "waits while " + Attempt.addresses(forming) + " tries to form a cluster";
        }
        if (!off.contains(Rule.QUORUM)) {
            String missing = quorumObstacle(view, maturity);
            if (missing != null) {
                return missing;
            }
        }
        NodeId lowest = lowest(view);
        if (!lowest.equals(self) && !predecessor.isOwn()) {
            return "waits for " + lowest.address() + ", which has the lowest address, to form a cluster";
        }
        long stableAt = view.stableSinceNanos() + settings.stableFor().toNanos();
        if (nowNanos - stableAt < 0 && !off.contains(Rule.STABLE_VIEW)) {
            return "waits until the live contact points have been the same for "
                    + settings.stableFor().toMillis() + " ms";
        }
        return null;
    }

    /** How many must vote and join. */
    int least() {
        return predecessor.least(settings.initialNodes());
    }

    private @Nullable String quorumObstacle(View view, Message.Maturity maturity) {
        int least = least();
        if (view.live().size() < least) {
            return "sees " + view.live().size() + " of the " + least
                    + " contact points that are needed (initial-nodes); nobody is seen at ["
                    + Attempt.contacts(view.missing()) + "]";
        }
        if (isFullHouse(view)) {
            return null;
        }
        int mature = view.liveOthers(Standing.Kind.UNFORMED).size()
                + view.liveOthers(Standing.Kind.JOINER).size()
                + (maturity == Message.Maturity.MATURE ? 1 : 0);
        if (mature < least) {
            return "waits until " + least + " contact points have run for "
                    + settings.youngFor().toMillis()
                    + " ms, as earlier runs of them may have voted; nobody is seen at ["
                    + Attempt.contacts(view.missing()) + "]";
        }
        return maturity == Message.Maturity.MATURE
                ? null
                : "waits until it has run for " + settings.youngFor().toMillis() + " ms";
    }

    /** Whether the contact points are known to be all there are, and all of them are here and of no cluster. */
    private boolean isFullHouse(View view) {
        int unformed = view.isContact() ? 1 : 0;
        for (Standing.Kind kind : List.of(Standing.Kind.YOUNG, Standing.Kind.UNFORMED, Standing.Kind.JOINER)) {
            unformed += view.liveOthers(kind).size();
        }
        return settings.source() instanceof ContactSource.Listed
                && view.areAllContacts(view.live())
                && unformed == view.live().size();
    }

    /** Whether the votes suffice to form a cluster. */
    boolean hasQuorum(Attempt attempt, View view, Message.Maturity maturity) {
        var house = attempt.voters();
        house.add(self);
        if (off.contains(Rule.VOTES)) {
            return true;
        }
        if (off.contains(Rule.QUORUM)) {
            return attempt.silent().isEmpty();
        }
        int mature = attempt.matureVotes() + (maturity == Message.Maturity.MATURE ? 1 : 0);
        return mature >= least()
                || (settings.source() instanceof ContactSource.Listed
                        && house.size() >= settings.initialNodes()
                        && view.areAllContacts(house));
    }

    private NodeId lowest(View view) {
        List<NodeId> able = new ArrayList<>(view.liveOthers(Standing.Kind.UNFORMED));
        if (isFullHouse(view)) {
            able.addAll(view.liveOthers(Standing.Kind.YOUNG));
        }
        able.add(self);
        able.sort(null);
        return able.get(0);
    }

    private static String seen(View view) {
        return view.others() == 0 ? "it sees nobody" : "it sees " + view.others() + " nodes, none of a cluster";
    }
}
