package dev.muster.membership.lease;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.Judgement;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.lease.Message.Claim;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * Which members this node claims, and when: dead ones at once, accused ones after a while, both only when it is this
 * node's turn. Not thread safe.
 */
final class Victims {
    /** Pekko's gossip may say for a while that a member is not reached which SWIM hears again: no link is broken then. */
    private static final int PATIENCE_WITH_LINKS = 3;

    /** So many stay alert: two may die at once, and the third has its turn at once. */
    private static final int FIRST = 3;

    private final NodeId self;
    private final long turnNanos;
    private final Deaths deaths;
    private final Set<Rule> off;
    private final Calm silence;
    private final Calm links;
    private final SortedMap<NodeId, Long> wantedNanos = new TreeMap<>();

    Victims(NodeId self, DowningSettings settings, Deaths deaths, Set<Rule> off, long nowNanos) {
        long stableNanos = settings.stableAfter().toNanos();
        this.self = self;
        this.turnNanos = settings.renewInterval().toNanos();
        this.deaths = deaths;
        this.off = off;
        this.silence = new Calm(stableNanos, nowNanos);
        this.links = new Calm(PATIENCE_WITH_LINKS * stableNanos, nowNanos);
    }

    /** This is what is seen now. */
    void look(long nowNanos, Picture picture) {
        SortedSet<NodeId> silent = picture.accused();
        SortedSet<NodeId> heard = picture.accused();
        silent.removeIf(picture::isHeard);
        heard.removeAll(silent);
        silence.look(nowNanos, silent);
        links.look(nowNanos, heard);
    }

    /**
     * The members on which this node has decided, those that it has had struck out, and, when it is its turn, those
     * that should be downed. The first of those that stay has the first turn; the next one waits, in case the first
     * does not act.
     */
    SortedMap<NodeId, Claim.Kind> claims(
            long nowNanos, Picture picture, Judgement judgement, Decisions decisions, SortedSet<NodeId> struck) {
        SortedMap<NodeId, Claim.Kind> claims = wanted(nowNanos, picture, judgement);
        decisions.inherited().stream()
                .filter(picture.census()::isIn)
                .forEach(node -> claims.putIfAbsent(node, Claim.Kind.ACCUSED));
        wantedNanos.keySet().retainAll(claims.keySet());
        claims.keySet().forEach(node -> wantedNanos.putIfAbsent(node, nowNanos));
        if (!claims.isEmpty()) {
            int turn = turn(picture.census(), claims.keySet(), judgement.victims());
            long waitNanos = turn * turnNanos;
            claims.keySet()
                    .removeIf(node -> turn < 0 || nowNanos - wantedNanos.getOrDefault(node, nowNanos) < waitNanos);
        }
        struck.forEach(node -> claims.putIfAbsent(node, Claim.Kind.ACCUSED));
        decisions.victims().forEach(node -> claims.put(node, Claim.Kind.CLEARED));
        while (claims.size() > Message.MOST_NODES) {
            claims.remove(claims.lastKey());
        }
        return claims;
    }

    private SortedMap<NodeId, Claim.Kind> wanted(long nowNanos, Picture picture, Judgement judgement) {
        SortedMap<NodeId, Claim.Kind> wanted = new TreeMap<>();
        for (NodeId node : deaths.among(picture.census())) {
            if (!node.equals(self)) {
                wanted.put(node, deaths.isVouched(node) ? Claim.Kind.VOUCHED : Claim.Kind.DEAD);
            }
        }
        boolean isStable = silence.isStable(nowNanos) && links.isStable(nowNanos);
        if (isStable || off.contains(Rule.STABLE_PERIOD)) {
            judgement.victims().forEach(node -> wanted.putIfAbsent(node, Claim.Kind.ACCUSED));
        }
        return wanted;
    }

    private int turn(Census census, Set<NodeId> wanted, Set<NodeId> judged) {
        List<NodeId> order = order(census);
        order.removeAll(wanted);
        order.removeAll(judged);
        return order.indexOf(self);
    }

    private static List<NodeId> order(Census census) {
        List<NodeId> order = new ArrayList<>(census.certain());
        for (NodeId node : census.settled()) {
            if (!order.contains(node)) {
                order.add(node);
            }
        }
        return order;
    }

    /** Whether it would be this node's turn if some of the others were the victims. */
    boolean isAmongFirst(Census census) {
        int place = order(census).indexOf(self);
        return place >= 0 && place < FIRST;
    }

    /** The order in which victims are named: the same on every node. */
    List<NodeId> inOrder(long nowNanos, Collection<NodeId> victims) {
        List<NodeId> ordered = new ArrayList<>(victims);
        if (off.contains(Rule.SORTED_VICTIMS)) {
            ordered.sort((left, right) ->
                    Long.compare(wantedNanos.getOrDefault(left, nowNanos), wantedNanos.getOrDefault(right, nowNanos)));
        }
        return ordered;
    }

    /**
     * Whether it is known by now who is unreachable. That is so when nobody new has been accused for a while. Who is accused again and
     * again is not new, so a link that flaps delays nothing. Not thread safe.
     */
    static final class Calm {
        private final long stableNanos;
        private final SortedMap<NodeId, Long> accusedNanos = new TreeMap<>();
        private long newsNanos;

        Calm(long stableNanos, long nowNanos) {
            this.stableNanos = stableNanos;
            this.newsNanos = nowNanos;
        }

        /** These are accused now. */
        void look(long nowNanos, SortedSet<NodeId> accused) {
            for (NodeId node : accused) {
                if (accusedNanos.put(node, nowNanos) == null) {
                    newsNanos = nowNanos;
                }
            }
            accusedNanos.values().removeIf(lastNanos -> nowNanos - lastNanos >= stableNanos);
        }

        boolean isStable(long nowNanos) {
            return nowNanos - newsNanos >= stableNanos;
        }
    }
}
