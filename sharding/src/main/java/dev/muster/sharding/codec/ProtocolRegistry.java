package dev.muster.sharding.codec;

import com.typesafe.config.Config;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/** The protocols of the entity types of one actor system, by name, and how large a message may be. Thread safe. */
public final class ProtocolRegistry implements Extension {
    private static final PerSystemExtensionId<ProtocolRegistry> ID = new PerSystemExtensionId<>(
            system -> new ProtocolRegistry(system.settings().config()));
    private static final String FRAME_SIZE_KEY = "pekko.remote.artery.advanced.maximum-frame-size";
    private static final int FRAME_RESERVE_BYTES = 4096;

    private final Map<String, TypeProtocol> byName = new ConcurrentHashMap<>();
    private final Map<String, RolloutGuard> rollouts = new ConcurrentHashMap<>();
    private final MessageLimit limit;
    /** What fits a frame, for nodes that take messages in one piece only. */
    private final int maxUnchunkedBytes;

    private ProtocolRegistry(Config config) {
        long frameBytes = config.hasPath(FRAME_SIZE_KEY) ? config.getBytes(FRAME_SIZE_KEY) : WireCodec.MAX_VALUE_BYTES;
        this.limit = MessageLimit.fromConfig(config);
        this.maxUnchunkedBytes = (int)
                Math.max(FRAME_RESERVE_BYTES, Math.min(frameBytes, WireCodec.MAX_VALUE_BYTES) - FRAME_RESERVE_BYTES);
    }

    /** Those of an actor system. */
    public static ProtocolRegistry of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Adds a type of this node. */
    public void register(TypeProtocol protocol) {
        byName.put(protocol.name(), protocol);
    }

    /** The protocol of a type; null when this node does not know it. */
    @Nullable
    public TypeProtocol find(String typeName) {
        return byName.get(typeName);
    }

    /** Those of all types of this node. */
    public Collection<TypeProtocol> all() {
        return byName.values();
    }

    /** Whether another release serves a type, too. */
    public RolloutGuard rollout(String typeName) {
        return rollouts.computeIfAbsent(typeName, name -> new RolloutGuard());
    }

    /** How large a request or a reply may be. */
    public MessageLimit messageLimit() {
        return limit;
    }

    /** How large one may be that goes to a node, which says that it takes {@code advertisedBytes} bytes, or 0 when it does not say it. */
    public MessageLimit remoteLimit(String address, int advertisedBytes) {
        return advertisedBytes > 0
                ? MessageLimit.ofRemoteNode(address, advertisedBytes)
                : MessageLimit.ofLegacyNode(address, maxUnchunkedBytes);
    }

    /** Whether no node has a limit that a message exceeds. */
    public boolean fitsEveryNodeLimit(Cbor encoded) {
        return encoded.size() <= Math.min(MessageLimit.MIN_BYTES, maxUnchunkedBytes);
    }
}
