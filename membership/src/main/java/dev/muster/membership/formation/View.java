package dev.muster.membership.formation;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** What a node sees: its contact points, the live nodes with what they are, and since when this is so. */
final class View {
    private static final int MOST_JOIN_NODES = 8;

    private final NodeId self;
    private SortedSet<ContactPoint> contacts = Collections.emptySortedSet();
    private SortedMap<NodeId, Standing> others = Collections.emptySortedMap();
    private SortedSet<NodeId> live = Collections.emptySortedSet();
    private boolean hasAnswer;
    private long stableSinceNanos;

    View(NodeId self, long nowNanos) {
        this.self = self;
        this.stableSinceNanos = nowNanos;
    }

    /** The source has answered. */
    void discovered(long nowNanos, SortedSet<ContactPoint> answer) {
        if (!hasAnswer || !contacts.equals(answer)) {
            contacts = new TreeSet<>(answer);
            hasAnswer = true;
            stableSinceNanos = nowNanos;
        }
        look(nowNanos);
    }

    /** The group is now these nodes, without this one. */
    void peers(long nowNanos, SortedMap<NodeId, Standing> group) {
        others = new TreeMap<>(group);
        others.remove(self);
        look(nowNanos);
    }

    private void look(long nowNanos) {
        SortedSet<NodeId> next = new TreeSet<>();
        others.forEach((node, standing) -> {
            if (standing.kind() != Standing.Kind.OUT && contacts.contains(node.contactPoint())) {
                next.add(node);
            }
        });
        if (isContact()) {
            next.add(self);
        }
        if (!next.equals(live)) {
            live = next;
            stableSinceNanos = nowNanos;
        }
    }

    /** Whether the source has answered at all. */
    boolean hasAnswer() {
        return hasAnswer;
    }

    /** Whether this node is among its contact points. */
    boolean isContact() {
        return contacts.contains(self.contactPoint());
    }

    /** Whether this node is its only contact point. */
    boolean isAlone() {
        return contacts.size() == 1 && isContact();
    }

    /** Since when the contact points and the live nodes among them have been the same. */
    long stableSinceNanos() {
        return stableSinceNanos;
    }

    /** The contact points. */
    SortedSet<ContactPoint> contacts() {
        return contacts;
    }

    /** The live nodes at contact points, this one included if it is one. */
    SortedSet<NodeId> live() {
        return live;
    }

    /** Whether every contact point is one of {@code nodes}. */
    boolean areAllContacts(SortedSet<NodeId> nodes) {
        SortedSet<ContactPoint> missing = new TreeSet<>(contacts);
        nodes.forEach(node -> missing.remove(node.contactPoint()));
        return missing.isEmpty();
    }

    /** The live nodes at contact points that are of the given kind; this node has none here. */
    List<NodeId> liveOthers(Standing.Kind kind) {
        List<NodeId> found = new ArrayList<>();
        for (NodeId node : live) {
            Standing standing = others.get(node);
            if (standing != null && standing.kind() == kind) {
                found.add(node);
            }
        }
        return found;
    }

    /** Whether a run other than {@code node} is at its address: this one, or one that is seen. */
    boolean isAnotherAt(NodeId node) {
        if (self.contactPoint().equals(node.contactPoint())) {
            return !self.equals(node);
        }
        SortedMap<NodeId, Standing> there = others.subMap(
                new NodeId(node.host(), node.port(), Long.MIN_VALUE),
                new NodeId(node.host(), node.port(), Long.MAX_VALUE));
        return !there.isEmpty() && !there.containsKey(node);
    }

    /** Contact points where nobody is seen. */
    List<ContactPoint> missing() {
        SortedSet<ContactPoint> missing = new TreeSet<>(contacts);
        live.forEach(node -> missing.remove(node.contactPoint()));
        return List.copyOf(missing);
    }

    /** How many nodes are seen, contact points or not, without this one. */
    int others() {
        return others.size();
    }

    /** How many members of each confirmed cluster are seen, by cluster. */
    SortedMap<Long, Integer> clusters() {
        SortedMap<Long, Integer> seen = new TreeMap<>(Long::compareUnsigned);
        for (Standing standing : others.values()) {
            if (standing.isMember()) {
                seen.merge(standing.clusterId(), 1, Integer::sum);
            }
        }
        return seen;
    }

    /** The confirmed cluster to join: the oldest of those that may act, or else of all; 0 if there is none. */
    long clusterToJoin() {
        long oldest = oldestActing(Collections.emptySortedSet());
        SortedMap<Long, Integer> all = clusters();
        return oldest != 0 || all.isEmpty() ? oldest : all.firstKey();
    }

    /** The oldest confirmed cluster of which somebody is seen, none of {@code except}, that may act; 0 if there is none. */
    long oldestActing(SortedSet<NodeId> except) {
        long oldest = 0;
        for (var other : others.entrySet()) {
            Standing standing = other.getValue();
            boolean isActing = standing.isMember() && standing.lease() != Standing.Lease.NONE;
            if (isActing
                    && !except.contains(other.getKey())
                    && (oldest == 0 || ClusterIds.isOlder(standing.clusterId(), oldest))) {
                oldest = standing.clusterId();
            }
        }
        return oldest;
    }

    /** Whether a member of the confirmed cluster is seen. */
    boolean showsMemberOf(long clusterId) {
        return others.values().stream().anyMatch(standing -> standing.isMemberOf(clusterId));
    }

    /**
     * The cluster of {@code members}: {@code supposed}, unless none of those that are seen belongs to it. Another run,
     * of another cluster, may listen by now where this node was to join.
     */
    long clusterOf(SortedSet<NodeId> members, long supposed) {
        SortedSet<Long> told = new TreeSet<>(Long::compareUnsigned);
        for (NodeId member : members) {
            Standing standing = others.get(member);
            if (standing != null && standing.isMember()) {
                told.add(standing.clusterId());
            }
        }
        return told.isEmpty() || told.contains(supposed) ? supposed : told.first();
    }

    /** Whether {@code node} is seen as a member of a confirmed cluster. */
    boolean isMember(NodeId node) {
        Standing standing = others.get(node);
        return standing != null && standing.isMember();
    }

    /** The lowest members of a confirmed cluster, at most eight. */
    List<NodeId> membersOf(long clusterId) {
        List<NodeId> members = new ArrayList<>();
        others.forEach((node, standing) -> {
            if (members.size() < MOST_JOIN_NODES && standing.isMemberOf(clusterId)) {
                members.add(node);
            }
        });
        return members;
    }

    /** Any member of any confirmed cluster, or {@code otherwise}. */
    NodeId anyMember(NodeId otherwise) {
        for (var other : others.entrySet()) {
            if (other.getValue().isMember()) {
                return other.getKey();
            }
        }
        return otherwise;
    }
}
