package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Comparator;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Links that are broken between members that others reach. Pekko downs both ends of each; here as few go as it takes for the rest
 * to reach each other (a vertex cover, found greedily), and those first whose word counts least (ADR 10).
 */
final class BrokenLinkResolver {
    private final Picture picture;
    private final SortedSet<Accusation> links;

    BrokenLinkResolver(Picture picture, SortedSet<Accusation> links) {
        this.picture = picture;
        this.links = new TreeSet<>(links);
    }

    /** Who has to go. */
    SortedSet<NodeId> selectMembersToDown() {
        SortedSet<NodeId> cover = new TreeSet<>();
        for (Optional<NodeId> next = nextMemberToDown(); next.isPresent(); next = nextMemberToDown()) {
            NodeId node = next.get();
            cover.add(node);
            links.removeIf(link -> link.accuser().equals(node) || link.accused().equals(node));
        }
        return cover;
    }

    /** Who leaves anyway, whom SWIM doubts, who has most broken links, who accuses and is not accused, the youngest. */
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

    /** How many others it does not reach, or is not reached by. */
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
