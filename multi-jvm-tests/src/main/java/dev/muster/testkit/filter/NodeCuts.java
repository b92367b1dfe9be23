package dev.muster.testkit.filter;

import dev.muster.faults.Attachment;
import dev.muster.faults.link.Direction;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * The peers whose messages one node drops.
 *
 * @param outbound the addresses, as {@code host:port}, to which it sends nothing
 * @param inbound the addresses from which it accepts nothing
 */
record NodeCuts(List<String> outbound, List<String> inbound) implements Serializable {
    private static final long serialVersionUID = 1;

    NodeCuts {
        outbound = List.copyOf(outbound);
        inbound = List.copyOf(inbound);
    }

    /** Selects the cuts that involve the named node. */
    static NodeCuts forNode(String name, Collection<Direction> cuts, Map<String, Attachment> attachments) {
        List<String> outbound = new ArrayList<>();
        List<String> inbound = new ArrayList<>();
        for (Direction cut : cuts) {
            if (cut.from().equals(name)) {
                outbound.add(addressOf(cut.to(), attachments));
            } else if (cut.to().equals(name)) {
                inbound.add(addressOf(cut.from(), attachments));
            }
        }
        return new NodeCuts(outbound, inbound);
    }

    private static String addressOf(String name, Map<String, Attachment> attachments) {
        Attachment attachment = attachments.get(name);
        if (attachment == null) {
            throw new IllegalArgumentException("name must be one of " + attachments.keySet() + ", was " + name);
        }
        return attachment.address();
    }
}
