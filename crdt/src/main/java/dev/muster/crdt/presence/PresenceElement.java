package dev.muster.crdt.presence;

import dev.muster.crdt.Presence;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.membership.NodeId;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.FrameReader;
import dev.muster.membership.wire.FrameWriter;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.Unicode;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * One version of a presence session, stored as an element of its topic's set. The encoding starts with the node and the
 * session ID, so the elements of one node, and of one session, are adjacent.
 *
 * @param entry the session
 * @param version incremented by the owning node on each update, so that a reader that sees two versions shows the newer
 *     one
 */
record PresenceElement(Presence.Entry entry, long version) {
    private static final int WIRE_VERSION = 1;
    private static final int MAX_METADATA_ENTRIES = 1 << 10;

    static final NodeId PLACEHOLDER_NODE = new NodeId("nobody", 1, 0);

    /** Identifies a session by its node and session ID. */
    record SessionId(NodeId node, String session) implements Comparable<SessionId> {
        byte[] encodedPrefix() {
            return new FrameWriter(WIRE_VERSION)
                    .writeNode(node)
                    .writeString(session)
                    .toBytes();
        }

        @Override
        public int compareTo(SessionId other) {
            int byNode = node.compareTo(other.node);
            return byNode != 0 ? byNode : session.compareTo(other.session);
        }
    }

    /** Returns a search key that sorts before all sessions of this presence key. */
    static PresenceElement lowerBoundFor(String key) {
        return new PresenceElement(new Presence.Entry(key, "", PLACEHOLDER_NODE, Map.of()), 0);
    }

    SessionId sessionId() {
        return new SessionId(entry.node(), entry.session());
    }

    static byte[] encodedPrefixOf(NodeId node) {
        return new FrameWriter(WIRE_VERSION).writeNode(node).toBytes();
    }

    byte[] encode() {
        int count = entry.metadata().size();
        if (count > MAX_METADATA_ENTRIES) {
            throw new InvalidInputException(
                    "metadata must have at most " + MAX_METADATA_ENTRIES + " entries, had " + count);
        }
        Unicode.requireWellFormed("a presence key", entry.key());
        entry.metadata().forEach((name, value) -> {
            Unicode.requireWellFormed("the name of presence metadata", name);
            Unicode.requireWellFormed("presence metadata", value);
        });
        FrameWriter writer = new FrameWriter(WIRE_VERSION);
        writer.writeNode(entry.node());
        writer.writeString(entry.session()).writeVarint(version).writeString(entry.key());
        writer.writeVarint(count);
        entry.metadata().forEach((name, value) -> writer.writeString(name).writeString(value));
        Extensions.NONE.write(writer);
        return CrdtStore.requireValidElement(entry.key(), writer.toBytes());
    }

    /** Decodes an element, or returns empty if the bytes are malformed. */
    static Optional<PresenceElement> decode(byte[] bytes) {
        try {
            FrameReader reader = new FrameReader(bytes, WIRE_VERSION);
            NodeId node = reader.readNode();
            String session = reader.readString(CrdtStore.MAX_KEY_BYTES);
            long version = reader.readVarint();
            String key = reader.readString(CrdtStore.MAX_KEY_BYTES);
            Map<String, String> metadata = new TreeMap<>();
            int count = reader.readCount(MAX_METADATA_ENTRIES, 2);
            for (int i = 0; i < count; i++) {
                metadata.put(
                        reader.readString(CrdtStore.MAX_ELEMENT_BYTES), reader.readString(CrdtStore.MAX_ELEMENT_BYTES));
            }
            Extensions.read(reader, 0);
            return Optional.of(new PresenceElement(new Presence.Entry(key, session, node, metadata), version));
        } catch (MalformedFrameException | IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }
}
