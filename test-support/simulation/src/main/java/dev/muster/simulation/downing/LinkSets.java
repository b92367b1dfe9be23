package dev.muster.simulation.downing;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/** Sets of open links between a few nodes, as bits: the link from a to b of n nodes is bit {@code a * n + b}. */
public final class LinkSets {
    private static final Map<String, Collection<Integer>> KNOWN = new HashMap<>();

    private LinkSets() {}

    /** Those that the adversary chooses from; all links open is always among them. */
    public static Collection<Integer> of(int nodes, Scenario.Links which) {
        return KNOWN.computeIfAbsent(which + " " + nodes, key -> switch (which) {
            case BOTH_WAYS -> bothWays(nodes);
            case ONE_WAY -> oneWay(nodes);
            case HALVES -> halves(nodes);
        });
    }

    private static Collection<Integer> bothWays(int nodes) {
        Collection<Integer> sets = new TreeSet<>();
        int pairs = nodes * (nodes - 1) / 2;
        for (int choice = 0; choice < 1 << pairs; choice++) {
            int open = 0;
            int pair = 0;
            for (int one = 0; one < nodes; one++) {
                for (int other = one + 1; other < nodes; other++) {
                    if (((choice >>> pair++) & 1) != 0) {
                        open |= (1 << (one * nodes + other)) | (1 << (other * nodes + one));
                    }
                }
            }
            sets.add(open | self(nodes));
        }
        return sets;
    }

    private static Collection<Integer> oneWay(int nodes) {
        Collection<Integer> sets = bothWays(nodes);
        for (int from = 0; from < nodes; from++) {
            for (int to = 0; to < nodes; to++) {
                if (from != to) {
                    sets.add(all(nodes) & ~(1 << (from * nodes + to)));
                }
            }
        }
        return sets;
    }

    private static Collection<Integer> halves(int nodes) {
        Collection<Integer> sets = new TreeSet<>();
        for (int side = 0; side < 1 << (nodes - 1); side++) {
            int open = 0;
            for (int from = 0; from < nodes; from++) {
                for (int to = 0; to < nodes; to++) {
                    if ((side >>> from & 1) == (side >>> to & 1)) {
                        open |= 1 << (from * nodes + to);
                    }
                }
            }
            sets.add(open);
        }
        return sets;
    }

    private static int self(int nodes) {
        int self = 0;
        for (int node = 0; node < nodes; node++) {
            self |= 1 << (node * nodes + node);
        }
        return self;
    }

    private static int all(int nodes) {
        return (1 << (nodes * nodes)) - 1;
    }
}
