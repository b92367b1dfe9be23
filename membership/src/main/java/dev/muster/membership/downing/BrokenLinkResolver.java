package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Comparator;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Chooses which members to down when some links are broken but other members can still reach both ends. Pekko downs
 * both ends of every broken link. This class downs only enough members for the rest to be fully connected, by computing
 * a vertex cover greedily, and starts with the least trustworthy members (ADR 10).
 */
final class BrokenLinkResolver {
    private final Picture picture;
    private final SortedSet<Accusation> links;

    BrokenLinkResolver(Picture picture, SortedSet<Accusation> links) {
        this.picture = picture;
        this.links = new TreeSet<>(links);
    }

    /** Returns members that together cover every broken link. Consumes the links, so call it only once. */
    SortedSet<NodeId> selectMembersToDown() {
        SortedSet<NodeId> cover = new TreeSet<>();
        for (Optional<NodeId> next = nextMemberToDown(); next.isPresent(); next = nextMemberToDown()) {
            NodeId node = next.get();
            cover.add(node);
            links.removeIf(link -> link.accuser().equals(node) || link.accused().equals(node));
        }
        return cover;
    }

    /**
     * Picks an endpoint of a remaining link. In order of precedence, it prefers a member that is leaving anyway, one
     * that SWIM suspects, the one with the most broken links, one that reports others but is not reported itself, and
     * the youngest.
     */
    private Optional<NodeId> nextMemberToDown() {
        SortedSet<NodeId> endpoints = new TreeSet<>();
        for (Accusation link : links) {
            endpoints.add(link.accuser());
            endpoints.add(link.accused());
        }
        return endpoints.stream()
                .max(Comparator.comparing(this::isLeaving)
                        .thenComparing(picture::isSuspectedBySwim)
                        .thenComparingLong(this::countBrokenLinks)
                        .thenComparing(this::isOnlyAccuser)
                        .thenComparingInt(this::ageOf)
                        .thenComparing(Comparator.naturalOrder()));
    }

    private boolean isLeaving(NodeId node) {
        return picture.census()
                .find(node)
                .filter(voter -> voter.phase() == Phase.LEAVING || voter.phase() == Phase.EXITING)
                .isPresent();
    }

    /** Counts the peers to which {@code node} has a broken link in either direction. */
    private long countBrokenLinks(NodeId node) {
        SortedSet<NodeId> peers = new TreeSet<>();
        for (Accusation link : links) {
            if (link.accuser().equals(node)) {
                peers.add(link.accused());
            } else if (link.accused().equals(node)) {
                peers.add(link.accuser());
            }
        }
        return peers.size();
    }

    private boolean isOnlyAccuser(NodeId node) {
        return links.stream().noneMatch(link -> link.accused().equals(node));
    }

    private int ageOf(NodeId node) {
        return picture.census().find(node).map(Voter::age).orElse(Voter.NOT_YET);
    }
}
