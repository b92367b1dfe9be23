package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.Comparator;

/**
 * A report that one member cannot reach another. It corresponds to one record in the reachability table that Pekko
 * Cluster gossips.
 *
 * @param accuser the member that made the report, which Pekko calls the observer
 * @param accused the member that it cannot reach, which Pekko calls the subject
 */
public record Accusation(NodeId accuser, NodeId accused) implements Comparable<Accusation> {
    private static final Comparator<Accusation> ORDER =
            Comparator.comparing(Accusation::accuser).thenComparing(Accusation::accused);

    /** Orders reports by {@link #accuser}, and then by {@link #accused}. */
    @Override
    public int compareTo(Accusation other) {
        return ORDER.compare(this, other);
    }

    /** Returns the two nodes in the form {@code accuser>accused}. */
    @Override
    public String toString() {
        return accuser + ">" + accused;
    }
}
