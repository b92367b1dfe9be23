package dev.muster.faults.link;

import dev.muster.faults.Links;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;

/** Builds sets of directions between nodes. Directions from a node to itself are always omitted. */
public final class Directions {
    private Directions() {}

    /** Returns the directions from each node in {@code from} to each node in {@code to}. */
    public static SortedSet<Direction> between(Collection<String> from, Collection<String> to) {
        SortedSet<Direction> directions = new TreeSet<>();
        for (String sender : from) {
            to.stream()
                    .filter(receiver -> !receiver.equals(sender))
                    .forEach(receiver -> directions.add(new Direction(sender, receiver)));
        }
        return directions;
    }

    /** Returns both directions between each node on the left and each node on the right. */
    public static SortedSet<Direction> bothWays(Collection<String> left, Collection<String> right) {
        SortedSet<Direction> directions = between(left, right);
        directions.addAll(between(right, left));
        return directions;
    }

    /**
     * Returns the directions that {@code links} names, or all directions between {@code names} if it stands for all
     * links.
     */
    public static SortedSet<Direction> resolve(Links links, Collection<String> names) {
        return links.isAll() ? between(names, names) : between(links.from(), links.to());
    }

    /** Returns the directions from each node to all others except its two neighbors in the ring of {@code names}. */
    public static SortedSet<Direction> betweenNonNeighbors(List<String> names) {
        SortedSet<Direction> directions = new TreeSet<>();
        int count = names.size();
        for (int index = 0; index < count; index++) {
            List<String> others = new ArrayList<>(names);
            others.remove(names.get(index));
            others.remove(names.get((index + 1) % count));
            others.remove(names.get((index + count - 1) % count));
            directions.addAll(between(List.of(names.get(index)), others));
        }
        return directions;
    }

    /** Selects each direction between the two sides independently with the given probability. */
    public static SortedSet<Direction> randomSubset(
            RandomGenerator random, double probability, Collection<String> left, Collection<String> right) {
        SortedSet<Direction> selected = new TreeSet<>();
        addRandomly(random, probability, left, right, selected);
        addRandomly(random, probability, right, left, selected);
        return selected;
    }

    private static void addRandomly(
            RandomGenerator random,
            double probability,
            Collection<String> from,
            Collection<String> to,
            SortedSet<Direction> selected) {
        for (String sender : from) {
            for (String receiver : to) {
                if (Chance.unit(random.nextLong()) < probability && !sender.equals(receiver)) {
                    selected.add(new Direction(sender, receiver));
                }
            }
        }
    }
}
