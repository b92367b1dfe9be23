package dev.muster.suites;

import dev.muster.crdt.Element;
import dev.muster.crdt.Presence;
import dev.muster.runtime.Node;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** Writes markers to every type of replicated data and checks them. Runs in a node's JVM. */
final class ReplicatedMarkers {
    private ReplicatedMarkers() {}

    /** Writes the marker to each data type and joins the presence group as {@code name}. */
    static void mark(Node node, String name, String mark) {
        node.counters().get("number of marks").increment();
        node.boundedCounters().get("free marks").add(1);
        node.sets().get("all marks", Element.strings()).add(mark);
        node.maps().get("board").counters().get(mark).increment();
        node.registers().get("last mark", Element.strings()).set(mark);
        node.flags().get("is marked").enable();
        node.presence("visitors").join(name, Map.of());
    }

    /**
     * Returns whether each data type reflects exactly these markers, the register holds the last one, and exactly these
     * names are present.
     */
    static boolean has(Node node, List<String> marks, List<String> names) {
        return node.counters().get("number of marks").value() == marks.size()
                && node.boundedCounters().get("free marks").value() == marks.size()
                && node.sets().get("all marks", Element.strings()).values().equals(new TreeSet<>(marks))
                && node.maps().get("board").fields().equals(new TreeSet<>(marks))
                && node.registers()
                        .get("last mark", Element.strings())
                        .value()
                        .filter(marks.get(marks.size() - 1)::equals)
                        .isPresent()
                && node.flags().get("is marked").isEnabled()
                && node.presence("visitors").list().stream()
                        .map(Presence.Entry::key)
                        .sorted()
                        .toList()
                        .equals(names);
    }
}
