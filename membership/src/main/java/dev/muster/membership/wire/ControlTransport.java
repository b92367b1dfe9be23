package dev.muster.membership.wire;

import dev.muster.membership.NodeId;
import dev.muster.membership.pekko.Artery;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Sends frames between system actors with the same name on different nodes, over Artery's control stream. Frames can be
 * lost, duplicated or delayed, so each must be self-contained.
 *
 * <p>Frames are routed by address and not by uid, so a frame for a node that has restarted reaches the new process. It
 * is silently discarded if the target system has no such actor. Frames that cannot be sent or decoded are dropped and
 * counted by reason. Thread safe.
 */
public final class ControlTransport {
    private static final PerSystemExtensionId<Handshakes> HANDSHAKES =
            new PerSystemExtensionId<>(system -> new Handshakes());

    private final ExtendedActorSystem system;
    private final Address selfAddress;
    private final List<String> path;
    private final FrameCounters counters;
    private final Optional<Artery> artery;
    private final Handshakes handshakes;

    /** The budget that all transports of a node share. */
    private static final class Handshakes implements Extension {
        private final HandshakeBudget<Address> budget = new HandshakeBudget<>();

        synchronized boolean tryRepeat(Address peer) {
            return budget.tryRepeat(System.nanoTime(), peer);
        }
    }

    /** Creates a transport that sends to {@code /system/<actorName>} on other nodes. */
    public ControlTransport(ExtendedActorSystem system, String actorName) {
        this(system, actorName, List.of("system", actorName));
    }

    /**
     * Creates a transport that sends to the actor at {@code path} on other nodes. {@code name} identifies it in log
     * messages.
     */
    public ControlTransport(ExtendedActorSystem system, String name, List<String> path) {
        this.system = system;
        this.selfAddress = system.provider().getDefaultAddress();
        this.path = List.copyOf(path);
        this.counters = new FrameCounters(name);
        this.artery = Artery.of(system);
        this.handshakes = HANDSHAKES.get(system);
    }

    /**
     * Sends a frame to the peer actor on {@code to} without blocking. The caller must not modify the array afterward.
     */
    public void send(NodeId to, byte[] frame) {
        send(to, frame, false);
    }

    /**
     * Sends a frame. If {@code mayHaveRestarted}, a handshake precedes it as the {@link HandshakeBudget} allows, so that
     * a new process at the address accepts this frame or a later one.
     */
    public void send(NodeId to, byte[] frame, boolean mayHaveRestarted) {
        if (frame.length < 1 || frame.length > ControlFrame.MAX_BYTES) {
            recordDrop(FrameDropReason.UNSENDABLE, frame.length + " bytes to " + to);
            return;
        }
        counters.recordSent();
        Address address = addressOf(to);
        artery.ifPresent(it -> it.repeatHandshakeIf(
                address,
                (link, peer) -> (mayHaveRestarted || peer.uid() != to.uid()) && handshakes.tryRepeat(address)));
        ActorPath receiver = RootActorPath.apply(address, "/").descendant(path);
        system.actorSelection(receiver).tell(ControlFrame.of(frame), ActorRef.noSender());
    }

    /** Returns the Pekko address of {@code node}. */
    public Address addressOf(NodeId node) {
        return new Address(selfAddress.protocol(), selfAddress.system(), node.host(), node.port());
    }

    /**
     * Decodes a received frame. If it is invalid or from another cluster, counts it as dropped and returns empty. The
     * two functions may throw only {@link MalformedFrameException}.
     *
     * @param isFromSameCluster tests whether the bytes belong to this node's cluster
     * @param decode decodes the bytes
     */
    public <P> Optional<P> decodeOrDrop(
            ControlFrame frame, Predicate<byte[]> isFromSameCluster, Function<byte[], P> decode) {
        counters.recordReceived();
        if (frame.dropReason().isPresent()) {
            recordDrop(frame.dropReason().get(), "rejected by the serializer on arrival");
            return Optional.empty();
        }
        try {
            if (!isFromSameCluster.test(frame.bytes())) {
                recordDrop(FrameDropReason.OTHER_CLUSTER, frame.bytes().length + " bytes");
                return Optional.empty();
            }
            return Optional.of(decode.apply(frame.bytes()));
        } catch (MalformedFrameException malformed) {
            recordDrop(FrameDropReason.MALFORMED, malformed.getMessage() + ", in " + frame.bytes().length + " bytes");
            return Optional.empty();
        }
    }

    /**
     * Returns the numbers of frames sent, received and dropped for each reason, keyed by the names that
     * {@code SwimMetrics} documents.
     */
    public SortedMap<String, Long> counters() {
        return counters.snapshot();
    }

    /**
     * Adapts {@code behavior} so that it can be the target of a transport. It receives its own commands unchanged, and
     * each {@link ControlFrame} converted by {@code wrapFrame}. All other messages are unhandled.
     */
    public static <C> Behavior<Object> acceptingFrames(
            Class<C> commandClass, Behavior<C> behavior, Function<ControlFrame, C> wrapFrame) {
        return Behaviors.transformMessages(
                Object.class,
                behavior,
                builder -> builder.match(ControlFrame.class, wrapFrame::apply).match(commandClass, command -> command));
    }

    /** Counts a dropped frame, and may log {@code detail}, which must not include its content. */
    public void recordDrop(FrameDropReason reason, String detail) {
        counters.recordDropped(reason, detail, System.nanoTime());
    }
}
