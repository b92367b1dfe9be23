package dev.muster.persistence.plugin;

import dev.muster.membership.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Converts lists of node ids to and from the stored format: comma-separated {@code host:port#uid}, with the uid in
 * hexadecimal.
 */
public final class NodeListFormat {
    private static final int HEXADECIMAL = 16;

    private NodeListFormat() {}

    public static String format(Collection<NodeId> nodes) {
        return nodes.stream().map(NodeId::toString).collect(Collectors.joining(","));
    }

    /**
     * Parses a list, preserving its order. An empty text is an empty list.
     *
     * @throws IllegalArgumentException if the text is malformed
     */
    public static List<NodeId> parse(String text) {
        List<NodeId> nodes = new ArrayList<>();
        for (String node : text.isEmpty() ? new String[0] : text.split(",", -1)) {
            int uidSeparator = node.lastIndexOf('#');
            int portSeparator = node.lastIndexOf(':', uidSeparator);
            if (portSeparator < 0 || !node.substring(portSeparator + 1).matches("[0-9]{1,5}#[0-9a-f]{1,16}")) {
                throw new IllegalArgumentException(
                        "a node in the record of a cluster must be host:port#uid, was \"" + node + "\"");
            }
            nodes.add(new NodeId(
                    node.substring(0, portSeparator),
                    Integer.parseInt(node.substring(portSeparator + 1, uidSeparator)),
                    Long.parseUnsignedLong(node.substring(uidSeparator + 1), HEXADECIMAL)));
        }
        return nodes;
    }
}
