package dev.muster.simulation.downing;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/**
 * Enumerates network topologies for a few nodes. A topology is a bit mask of open links: with n nodes, the link from a
 * to b is bit {@code a * n + b}.
 */
public final class LinkSets {
    private static final Map<String, Collection<Integer>> CACHE = new HashMap<>();

    private LinkSets() {}

    /**
     * Returns the network topologies that the model checker tries, each as a bit mask of open links. They always
     * include the fully connected one.
     */
    public static Collection<Integer> of(int nodeCount, ExplorationScenario.LinkMode linkMode) {
        return CACHE.computeIfAbsent(linkMode + " " + nodeCount, key -> switch (linkMode) {
            case BOTH_WAYS -> allSymmetricTopologies(nodeCount);
            case ONE_WAY -> symmetricAndSingleOneWayCutTopologies(nodeCount);
            case HALVES -> twoSidedPartitions(nodeCount);
        });
    }

    private static Collection<Integer> allSymmetricTopologies(int nodeCount) {
        Collection<Integer> sets = new TreeSet<>();
        int pairs = nodeCount * (nodeCount - 1) / 2;
        for (int choice = 0; choice < 1 << pairs; choice++) {
            int open = 0;
            int pair = 0;
            for (int first = 0; first < nodeCount; first++) {
                for (int other = first + 1; other < nodeCount; other++) {
                    if (((choice >>> pair++) & 1) != 0) {
                        open |= (1 << (first * nodeCount + other)) | (1 << (other * nodeCount + first));
                    }
                }
            }
            sets.add(open | loopbackLinksMask(nodeCount));
        }
        return sets;
    }

    private static Collection<Integer> symmetricAndSingleOneWayCutTopologies(int nodeCount) {
        Collection<Integer> sets = allSymmetricTopologies(nodeCount);
        for (int from = 0; from < nodeCount; from++) {
            for (int to = 0; to < nodeCount; to++) {
                if (from != to) {
                    sets.add(allLinksMask(nodeCount) & ~(1 << (from * nodeCount + to)));
                }
            }
        }
        return sets;
    }

    private static Collection<Integer> twoSidedPartitions(int nodeCount) {
        Collection<Integer> sets = new TreeSet<>();
        for (int side = 0; side < 1 << (nodeCount - 1); side++) {
            int open = 0;
            for (int from = 0; from < nodeCount; from++) {
                for (int to = 0; to < nodeCount; to++) {
                    if ((side >>> from & 1) == (side >>> to & 1)) {
                        open |= 1 << (from * nodeCount + to);
                    }
                }
            }
            sets.add(open);
        }
        return sets;
    }

    private static int loopbackLinksMask(int nodeCount) {
        int self = 0;
        for (int node = 0; node < nodeCount; node++) {
            self |= 1 << (node * nodeCount + node);
        }
        return self;
    }

    private static int allLinksMask(int nodeCount) {
        return (1 << (nodeCount * nodeCount)) - 1;
    }
}
