package dev.muster.faults;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Extracts the node names that an {@link Effect} mentions. */
final class EffectNodeNames {
    private EffectNodeNames() {}

    /** Returns the distinct names in the order in which they appear in the text format. */
    static List<String> namesIn(Effect effect) {
        if (effect instanceof Effect.OnNode onNode) {
            return List.of(onNode.name());
        } else if (effect instanceof Effect.OnLinks onLinks) {
            return namesIn(onLinks.links());
        } else if (effect instanceof Effect.OneWay oneWay) {
            return namesIn(oneWay.links());
        } else if (effect instanceof Effect.Partition partition) {
            return distinctNames(partition.left(), partition.right());
        } else if (effect instanceof Effect.Reject reject) {
            return distinctNames(reject.left(), reject.right());
        } else if (effect instanceof Effect.Bridge bridge) {
            return distinctNames(bridge.left(), List.of(bridge.via()), bridge.right());
        } else if (effect instanceof Effect.Ring ring) {
            return distinctNames(ring.names());
        } else if (effect instanceof Effect.Partial partial) {
            return distinctNames(partial.left(), partial.right());
        } else if (effect instanceof Effect.Reset reset) {
            return namesIn(reset.links());
        } else if (effect instanceof Effect.DeadConnection dead) {
            return namesIn(dead.links());
        } else if (effect instanceof Effect.ProxyRestart restart) {
            return List.of(restart.name());
        } else if (effect instanceof Effect.DiskFull full) {
            return distinctNames(full.names());
        } else if (effect instanceof Effect.Jitter) {
            return List.of();
        }
        throw new AssertionError("unhandled " + effect);
    }

    private static List<String> namesIn(Links links) {
        return distinctNames(links.from(), links.to());
    }

    @SafeVarargs
    private static List<String> distinctNames(List<String>... sides) {
        Set<String> names = new LinkedHashSet<>();
        for (List<String> side : sides) {
            names.addAll(side);
        }
        return List.copyOf(names);
    }
}
