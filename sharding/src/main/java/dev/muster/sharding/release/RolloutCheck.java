package dev.muster.sharding.release;

import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.schema.Comparison;
import dev.muster.sharding.schema.Finding;
import dev.muster.sharding.schema.Forms;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** What speaks against bringing a cluster from one release to another, node by node. */
public final class RolloutCheck {
    private RolloutCheck() {}

    /**
     * Why the release with these protocols cannot follow a former one, a sentence each.
     *
     * @param former the lines of the former protocol
     */
    public static List<String> forward(Collection<String> former, Collection<TypeProtocol> protocols) {
        SortedMap<String, Forms> formerTypes = Forms.parse(former);
        Set<String> sentences = new LinkedHashSet<>(contract(formerTypes).losses(protocols));
        for (TypeProtocol protocol : protocols) {
            Forms before = formerTypes.get(protocol.name());
            if (before != null) {
                Comparison fromBefore = new Comparison(before, protocol.forms(), protocol.statedNames()::contains);
                Comparison toBefore = new Comparison(protocol.forms(), before, name -> true);
                List<Finding> findings = new ArrayList<>(fromBefore.requests());
                findings.addAll(fromBefore.replies());
                toBefore.replies().stream()
                        .filter(finding -> finding.severity() != Finding.Severity.LARGE_NUMBERS)
                        .forEach(findings::add);
                toBefore.requests().stream()
                        .filter(finding -> finding.severity() == Finding.Severity.ALL)
                        .forEach(findings::add);
                findings.forEach(finding -> sentences.add(protocol.name() + ": " + finding));
                sentences.addAll(waiting(before, protocol));
            }
        }
        return List.copyOf(sentences);
    }

    /** Which requests have to wait until all members are of this release, though the former one knows them; a sentence for each thing that they store. */
    static List<String> waiting(Forms former, TypeProtocol protocol) {
        return protocol.awaited(former).stream()
                .map(name -> protocol.name() + ": members of the former release cannot read the new version of " + name
                        + ", so requests that store it fail until the rollout is over; say with downcast(...), or"
                        + " downcastState(...), how to store it until then")
                .toList();
    }

    /** Why the former release cannot read what this one will have stored once all members are of it, a sentence each. */
    public static List<String> back(Collection<String> former, Collection<TypeProtocol> protocols) {
        SortedMap<String, Forms> formerTypes = Forms.parse(former);
        Set<String> sentences = new LinkedHashSet<>();
        for (TypeProtocol protocol : protocols) {
            Forms before = formerTypes.get(protocol.name());
            if (before != null) {
                new Comparison(protocol.forms(), before, name -> true)
                        .stored()
                        .forEach(finding -> sentences.add(protocol.name() + ": " + finding.sentence()));
            }
        }
        return List.copyOf(sentences);
    }

    private static Contract contract(SortedMap<String, Forms> types) {
        SortedMap<String, Contract.Terms> terms = new TreeMap<>();
        types.forEach((name, forms) -> {
            if (forms.isStored()) {
                terms.put(name, new Contract.Terms(forms.lines(), List.of(), false));
            }
        });
        return new Contract(terms);
    }
}
