package dev.muster.membership.wire;

import dev.muster.membership.NodeId;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.RootActorPath;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Carries frames between the system actors of one name on different nodes, over Artery's control stream. Frames may be
 * lost, doubled or late; the receiver must know from the bytes alone what to do.
 *
 * <p>Only the address of the receiver counts, not its uid: a frame for an earlier run reaches the present one. Frames for
 * a system without such an actor vanish. What cannot be sent or read is counted by reason and dropped. Thread safe.
 */
public final class ControlTransport {
    private final ExtendedActorSystem system;
    private final Address selfAddress;
    private final List<String> path;
    private final FrameCounters counters;

    /** Sends from {@code system} to the actors at {@code /system/<actorName>} of others, and counts what those send here. */
    public ControlTransport(ExtendedActorSystem system, String actorName) {
        this(system, actorName, List.of("system", actorName));
    }

    /** The same for actors that are elsewhere, at {@code path}, and whose frames are counted under {@code name}. */
    public ControlTransport(ExtendedActorSystem system, String name, List<String> path) {
        this.system = system;
        this.selfAddress = system.provider().getDefaultAddress();
        this.path = List.copyOf(path);
        this.counters = new FrameCounters(name);
    }

    /** Sends {@code frame}, not to be changed afterwards, to the actor of the same name on {@code to}. Never waits. */
    public void send(NodeId to, byte[] frame) {
        if (frame.length < 1 || frame.length > ControlFrame.MAX_BYTES) {
            recordDrop(FrameDropReason.UNSENDABLE, frame.length + " bytes to " + to);
            return;
        }
        counters.recordSent();
        ActorPath receiver = RootActorPath.apply(addressOf(to), "/").descendant(path);
        system.actorSelection(receiver).tell(ControlFrame.of(frame), ActorRef.noSender());
    }

    /** Where Pekko knows {@code node}. */
    public Address addressOf(NodeId node) {
        return new Address(selfAddress.protocol(), selfAddress.system(), node.host(), node.port());
    }

    /**
     * Reads what arrived; empty when it was dropped, and then it is counted.
     *
     * @param isFromSameCluster whether the frame is of this node's cluster
     * @param decode either may throw {@link MalformedFrameException}, and nothing else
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

    /** How many frames were sent, received, and dropped for each reason; by name, see {@code SwimMetrics}. */
    public SortedMap<String, Long> counters() {
        return counters.snapshot();
    }

    /**
     * {@code behavior} as the actor that others send frames to. It is told the commands that this process sends it, and
     * {@code wrapFrame} of each frame; anything else that reaches it from outside is unhandled.
     */
    public static <C> Behavior<Object> acceptingFrames(
            Class<C> commandClass, Behavior<C> behavior, Function<ControlFrame, C> wrapFrame) {
        return Behaviors.transformMessages(
                Object.class,
                behavior,
                builder -> builder.match(ControlFrame.class, wrapFrame::apply).match(commandClass, command -> command));
    }

    private void recordDrop(FrameDropReason reason, String detail) {
        counters.recordDropped(reason, detail, System.nanoTime());
    }
}
