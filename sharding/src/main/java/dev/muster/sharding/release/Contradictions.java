package dev.muster.sharding.release;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.schema.Comparison;
import dev.muster.sharding.schema.Finding;
import dev.muster.sharding.schema.Forms;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Stream;

/** Whether two releases can serve in one cluster. */
@Pure
public final class Contradictions {
    private Contradictions() {}

    /**
     * The requests and replies that both know by one name, and cannot read of each other, a sentence each. What only one of them knows is none.
     *
     * @param own the lines of this node's protocol
     */
    public static List<String> between(Collection<String> own, Collection<String> theirs) {
        SortedMap<String, Forms> ownTypes = Forms.parse(own);
        SortedMap<String, Forms> theirTypes = Forms.parse(theirs);
        Set<String> sentences = new LinkedHashSet<>();
        ownTypes.forEach((name, forms) -> {
            Forms other = theirTypes.get(name);
            if (other != null) {
                unreadable(other, forms).forEach(finding -> sentences.add(name + ": " + finding));
                unreadable(forms, other).forEach(finding -> sentences.add(name + ": " + finding));
            }
        });
        return List.copyOf(sentences);
    }

    private static Stream<Finding> unreadable(Forms writer, Forms reader) {
        Comparison comparison = new Comparison(writer, reader, component -> true);
        return Stream.concat(comparison.requests().stream(), comparison.replies().stream())
                .filter(finding -> finding.severity() == Finding.Severity.ALL);
    }
}
