package dev.muster.entityapi.protocol;

import com.typesafe.config.Config;
import dev.muster.membership.threads.PerSystemExtensionId;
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

    private final Map<String, TypeProtocol> byName = new ConcurrentHashMap<>();
    private final Map<String, TypeProtocol> releaseTypes = new ConcurrentHashMap<>();
    private final Map<String, RolloutGuard> rollouts = new ConcurrentHashMap<>();
    private final MessageLimit limit;

    public ProtocolRegistry(Config config) {
        this.limit = MessageLimit.fromConfig(config);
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
}
