package dev.muster.faults;

import dev.muster.faults.link.Direction;
import dev.muster.faults.link.Directions;
import dev.muster.faults.marker.Internal;
import java.util.List;

/**
 * The directions that a fault applies to: from each node in {@code from} to each node in {@code to}, or
 * {@linkplain #ALL all links}.
 *
 * @param from the names of the sending nodes; empty for all links
 * @param to the names of the receiving nodes; empty if and only if {@code from} is empty
 */
public record Links(List<String> from, List<String> to) {
    /** All links between all nodes. */
    public static final Links ALL = new Links(List.of(), List.of());

    /**
     * Copies and validates the names.
     *
     * @throws IllegalArgumentException if only one list is empty, or the lists describe no direction between two
     *     different nodes
     */
    public Links {
        from = List.copyOf(from);
        to = List.copyOf(to);
        if (from.isEmpty() != to.isEmpty()) {
            throw new IllegalArgumentException("links need names on both ends, were " + from + " and " + to);
        }
        if (!from.isEmpty() && Directions.between(from, to).isEmpty()) {
            throw new IllegalArgumentException("links must lead from one node to another, were " + from + " and " + to);
        }
    }

    /** Returns the single direction from one node to another. */
    public static Links of(String from, String to) {
        return new Links(List.of(from), List.of(to));
    }

    /** Returns whether this stands for all links. */
    public boolean isAll() {
        return from.isEmpty();
    }

    /** Returns whether the two lists name the direction. Always false for {@link #ALL}. */
    @Internal
    public boolean explicitlyIncludes(Direction direction) {
        return from.contains(direction.from()) && to.contains(direction.to());
    }

    /** Returns the links in the syntax of a fault plan, such as {@code all} or {@code n1,n2>n3}. */
    @Override
    public String toString() {
        return isAll() ? "all" : String.join(",", from) + ">" + String.join(",", to);
    }
}
