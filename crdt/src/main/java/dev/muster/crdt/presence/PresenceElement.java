package dev.muster.crdt.presence;

import dev.muster.crdt.Presence;
import dev.muster.crdt.keyspace.Store;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Unicode;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * One version of a presence session as an element of its topic. Elements of one node, and of one session, start with the same
 * bytes, so they lie together.
 *
 * @param entry the session
 * @param version raised by its owner with each update, so that readers who see two show the newer
 */
record PresenceElement(Presence.Entry entry, long version) {
    private static final int WIRE_VERSION = 1;
    private static final int MOST_METADATA = 1 << 10;

    private static final NodeId NOBODY = new NodeId("nobody", 1, 0);

    /** Whose session, and which. */
    record Id(NodeId node, String session) implements Comparable<Id> {
        byte[] prefix() {
            return new FrameWriter(WIRE_VERSION).node(node).string(session).toBytes();
        }

        @Override
        public int compareTo(Id other) {
            int byNode = node.compareTo(other.node);
            return byNode != 0 ? byNode : session.compareTo(other.session);
        }
    }

    /** Before all sessions of this key. */
    static PresenceElement first(String key) {
        return new PresenceElement(new Presence.Entry(key, "", NOBODY, Map.of()), 0);
    }

    Id id() {
        return new Id(entry.node(), entry.session());
    }

    static byte[] prefix(NodeId node) {
        return new FrameWriter(WIRE_VERSION).node(node).toBytes();
    }

    byte[] encoded() {
        int count = entry.metadata().size();
        if (count > MOST_METADATA) {
            throw new IllegalArgumentException(
                    "metadata must have at most " + MOST_METADATA + " entries, had " + count);
        }
        Unicode.requireWellFormed("a presence key", entry.key());
        entry.metadata().forEach((name, value) -> {
            Unicode.requireWellFormed("the name of presence metadata", name);
            Unicode.requireWellFormed("presence metadata", value);
        });
        FrameWriter writer = new FrameWriter(WIRE_VERSION);
        writer.node(entry.node());
        writer.string(entry.session()).varint(version).string(entry.key());
        writer.varint(count);
        entry.metadata().forEach((name, value) -> writer.string(name).string(value));
        return Store.requireElement(entry.key(), writer.toBytes());
    }

    /** Empty if the bytes are none of ours. */
    static Optional<PresenceElement> decoded(byte[] bytes) {
        try {
            FrameReader reader = new FrameReader(bytes, WIRE_VERSION);
            NodeId node = reader.node();
            String session = reader.string(Store.KEY_BYTES);
            long version = reader.varint();
            String key = reader.string(Store.KEY_BYTES);
            Map<String, String> metadata = new TreeMap<>();
            int count = reader.count(MOST_METADATA, 2);
            for (int i = 0; i < count; i++) {
                metadata.put(reader.string(Store.ELEMENT_BYTES), reader.string(Store.ELEMENT_BYTES));
            }
            return Optional.of(new PresenceElement(new Presence.Entry(key, session, node, metadata), version));
        } catch (MalformedFrameException | IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }
}
