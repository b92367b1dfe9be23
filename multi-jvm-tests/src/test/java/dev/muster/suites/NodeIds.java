package dev.muster.suites;

import dev.muster.testkit.ClusterNode;
import java.util.ArrayList;
import java.util.List;

/** Looks up node ids, whose uids distinguish successive nodes at one address. */
final class NodeIds {
    private NodeIds() {}

    /** Returns the current id of {@code node}. */
    static String of(ClusterNode node) {
        return node.call(member -> member.self().node().toString());
    }

    /** Returns the ids of the members in the view of {@code node}, in order, as a mutable list. */
    static List<String> seenBy(ClusterNode node) {
        return node.call(member -> {
            List<String> runs = new ArrayList<>();
            member.membership().members().forEach(seen -> runs.add(seen.node().toString()));
            return runs;
        });
    }
}
