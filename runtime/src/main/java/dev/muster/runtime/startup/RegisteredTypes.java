package dev.muster.runtime.startup;

import dev.muster.runtime.join.Hello;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import java.util.List;
import java.util.stream.Stream;

/**
 * The entity types of a node, and the release that they define.
 *
 * <p>The release of a node that hosts anything consists of all its types, because its entities may store messages to
 * the call-only ones. Nodes that divide the same types among themselves therefore run the same release. A node that
 * only calls touches no stored data, so it belongs to no release and needs no store.
 *
 * @param hosted the types whose shards the node may own
 * @param callOnly the types to which it only sends requests
 */
public record RegisteredTypes(List<EntityType<?>> hosted, List<EntityType<?>> callOnly) {
    public RegisteredTypes {
        hosted = List.copyOf(hosted);
        callOnly = List.copyOf(callOnly);
    }

    List<EntityType<?>> all() {
        return Stream.concat(hosted.stream(), callOnly.stream()).toList();
    }

    /** Returns whether the node calls some types and hosts none. */
    boolean onlyCalls() {
        return hosted.isEmpty() && !callOnly.isEmpty();
    }

    /** Returns the types that decide whether the node needs a store, and that are checked against it. */
    List<EntityType<?>> inRelease() {
        return onlyCalls() ? List.of() : all();
    }

    /**
     * Returns the protocol hash to advertise. Members with equal hashes must share a store, so a node that only calls
     * advertises one that no host has. Other members then compare its protocol line by line.
     */
    String advertisedHash(ProtocolTable protocol) {
        return onlyCalls() ? Hello.CALL_ONLY_PREFIX + protocol.hash() : protocol.hash();
    }
}
