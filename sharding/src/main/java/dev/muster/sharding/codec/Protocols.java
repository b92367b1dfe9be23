package dev.muster.sharding.codec;

import com.typesafe.config.Config;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/** The protocols of the entity types of one actor system, by name, and how large a message may be. Thread safe. */
public final class Protocols implements Extension {
    private static final PerSystem<Protocols> ID =
            new PerSystem<>(system -> new Protocols(system.settings().config()));
    private static final String FRAME = "pekko.remote.artery.advanced.maximum-frame-size";
    private static final int FRAME_RESERVE_BYTES = 4096;

    private final Map<String, TypeProtocol> byName = new ConcurrentHashMap<>();
    private final Map<String, Rollout> rollouts = new ConcurrentHashMap<>();
    private final MessageLimit limit;
    /** What fits a frame, for nodes that take messages in one piece only. */
    private final int largestWhole;

    private Protocols(Config config) {
        long frame = config.hasPath(FRAME) ? config.getBytes(FRAME) : WireCodec.LARGEST_VALUE;
        this.limit = MessageLimit.of(config);
        this.largestWhole =
                (int) Math.max(FRAME_RESERVE_BYTES, Math.min(frame, WireCodec.LARGEST_VALUE) - FRAME_RESERVE_BYTES);
    }

    /** Those of an actor system. */
    public static Protocols of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Adds a type of this node. */
    public void add(TypeProtocol protocol) {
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
    public Rollout rollout(String typeName) {
        return rollouts.computeIfAbsent(typeName, name -> new Rollout());
    }

    /** How large a request or a reply may be. */
    public MessageLimit limit() {
        return limit;
    }

    /** How large one may be that goes to a node, which says that it takes {@code most} bytes, or 0 when it does not say it. */
    public MessageLimit limitOf(String address, int most) {
        return most > 0 ? MessageLimit.ofOther(address, most) : MessageLimit.ofFormer(address, largestWhole);
    }

    /** Whether no node has a limit that a message exceeds. */
    public boolean fitsAnywhere(Cbor encoded) {
        return encoded.size() <= Math.min(MessageLimit.LEAST, largestWhole);
    }
}
