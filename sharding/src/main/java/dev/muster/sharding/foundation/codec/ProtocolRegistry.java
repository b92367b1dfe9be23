package dev.muster.sharding.foundation.codec;

import com.typesafe.config.Config;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * The registry of an actor system's entity type protocols, with their rollout guards and the message size limit. Thread
 * safe.
 */
public final class ProtocolRegistry implements Extension {
    private static final PerSystemExtensionId<ProtocolRegistry> ID = new PerSystemExtensionId<>(
            system -> new ProtocolRegistry(system.settings().config()));
    private static final String FRAME_SIZE_KEY = "pekko.remote.artery.advanced.maximum-frame-size";
    private static final int FRAME_RESERVE_BYTES = 4096;

    private final Map<String, TypeProtocol> byName = new ConcurrentHashMap<>();
    private final Map<String, TypeProtocol> releaseTypes = new ConcurrentHashMap<>();
    private final Map<String, RolloutGuard> rollouts = new ConcurrentHashMap<>();
    private final MessageLimit limit;
    /** The largest message that fits in one frame, which is the limit of nodes that cannot receive chunked messages. */
    private final int maxUnchunkedBytes;

    public ProtocolRegistry(Config config) {
        long frameBytes = config.hasPath(FRAME_SIZE_KEY) ? config.getBytes(FRAME_SIZE_KEY) : WireCodec.MAX_VALUE_BYTES;
        this.limit = MessageLimit.fromConfig(config);
        this.maxUnchunkedBytes = (int)
                Math.max(FRAME_RESERVE_BYTES, Math.min(frameBytes, WireCodec.MAX_VALUE_BYTES) - FRAME_RESERVE_BYTES);
    }

    public static ProtocolRegistry of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    public void register(TypeProtocol protocol) {
        byName.put(protocol.name(), protocol);
        releaseTypes.put(protocol.name(), protocol);
    }

    /**
     * Registers a type of a node that hosts nothing. Such a node neither reads nor writes stored entities, so its types
     * stay out of the release contract.
     */
    public void registerOutsideRelease(TypeProtocol protocol) {
        byName.put(protocol.name(), protocol);
    }

    /** Returns the protocol of an entity type, or null if the type is not registered on this node. */
    @Nullable
    public TypeProtocol find(String typeName) {
        return byName.get(typeName);
    }

    /** Returns the types that make up this node's release, which are checked against the store. */
    public Collection<TypeProtocol> all() {
        return releaseTypes.values();
    }

    /** Returns the rollout guard of an entity type, and creates it on first use. */
    public RolloutGuard rollout(String typeName) {
        return rollouts.computeIfAbsent(typeName, name -> new RolloutGuard());
    }

    /** Returns this node's size limit for requests and replies. */
    public MessageLimit messageLimit() {
        return limit;
    }

    /**
     * Returns the size limit for messages to a remote node.
     *
     * @param advertisedBytes the limit that the node advertises, or 0 if it advertises none
     */
    public MessageLimit remoteLimit(String address, int advertisedBytes) {
        return advertisedBytes > 0
                ? MessageLimit.ofRemoteNode(address, advertisedBytes)
                : MessageLimit.ofLegacyNode(address, maxUnchunkedBytes);
    }

    /** Returns whether a message is within the lowest limit that any node can have. */
    public boolean fitsEveryNodeLimit(Cbor encoded) {
        return encoded.size() <= Math.min(MessageLimit.MIN_BYTES, maxUnchunkedBytes);
    }
}
