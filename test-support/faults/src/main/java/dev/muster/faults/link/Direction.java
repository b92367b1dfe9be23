package dev.muster.faults.link;

/**
 * One direction of the link between two nodes. Directions are ordered by sender and then by receiver.
 *
 * @param from the name of the sending node
 * @param to the name of the receiving node
 */
public record Direction(String from, String to) implements Comparable<Direction> {
    /**
     * Validates the arguments.
     *
     * @throws IllegalArgumentException if both names are the same
     */
    public Direction {
        if (from.equals(to)) {
            throw new IllegalArgumentException("a direction must lead to another node, was from " + from + " to " + to);
        }
    }

    /** Returns the opposite direction. */
    public Direction reversed() {
        return new Direction(to, from);
    }

    @Override
    public int compareTo(Direction other) {
        int byFrom = from.compareTo(other.from);
        return byFrom != 0 ? byFrom : to.compareTo(other.to);
    }

    /** Returns the direction in the syntax of a fault plan, such as {@code n1>n2}. */
    @Override
    public String toString() {
        return from + ">" + to;
    }
}
