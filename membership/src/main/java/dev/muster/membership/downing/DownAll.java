package dev.muster.membership.downing;

import dev.muster.membership.NodeId;
import java.util.SortedSet;

/**
 * The strategy that downs every member as soon as any member is unreachable. It suits clusters for which a full restart
 * is preferable to choosing a side.
 */
public record DownAll() implements Strategy {
    @Override
    public Verdict decide(Split split) {
        return Verdict.DOWN_ALL;
    }

    @Override
    public boolean holds(Census census, SortedSet<NodeId> side) {
        return census.isWhole(side);
    }

    @Override
    public String name() {
        return "down-all";
    }
}
