package dev.muster.membership.pekko;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.remote.PriorityMessage;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.UniqueAddress;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.apache.pekko.remote.artery.Association;
import org.apache.pekko.remote.artery.AssociationState;
import org.apache.pekko.remote.artery.Decoder;
import org.apache.pekko.remote.artery.OutboundHandshake;
import org.apache.pekko.stream.SharedKillSwitch;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.collection.immutable.Map;
import scala.concurrent.ExecutionContext;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;

/** Observes and controls the connections of Artery, which has no API for that. Thread safe. */
public final class Artery {
    private final ArteryTransport transport;

    /** Marks a message that travels on the control connection if it is sent through an actor selection. */
    public interface ControlMessage extends PriorityMessage {}

    private Artery(ArteryTransport transport) {
        this.transport = transport;
    }

    /** Returns empty if the actor system has no remoting, or another transport. */
    public static Optional<Artery> of(ExtendedActorSystem system) {
        return system.provider() instanceof RemoteActorRefProvider provider
                        && provider.transport() instanceof ArteryTransport transport
                ? Optional.of(new Artery(transport))
                : Optional.empty();
    }

    public long selfUid() {
        return transport.localAddress().uid();
    }

    /** Returns the address on which Artery listens. This may block to resolve its host. */
    public InetSocketAddress bindAddress() {
        Address bound = transport.bindAddress().address();
        return new InetSocketAddress(
                bound.getHost().orElseThrow(), bound.getPort().orElseThrow());
    }

    public String dispatcher() {
        return transport.settings().Advanced().Dispatcher();
    }

    public boolean isShutdown() {
        return transport.isShutdown();
    }

    /** Returns the addresses that this node has been in contact with. */
    public Set<Address> peers() {
        return CollectionConverters.asJava(transport.remoteAddresses());
    }

    /** Returns the address of the peer that listens on this socket, if it has ever completed a handshake. */
    public Optional<Address> findPeerAt(InetSocketAddress socket) {
        Address self = transport.localAddress().address();
        Address address = new Address(self.protocol(), self.system(), socket.getHostString(), socket.getPort());
        return !isShutdown() && peers().contains(address) && linkTo(address).peer() != null
                ? Optional.of(address)
                : Optional.empty();
    }

    /** Returns the sender of a handshake message, or null for any other message. */
    public static @Nullable Address senderOfHandshake(Object message) {
        if (message instanceof OutboundHandshake.HandshakeReq request) {
            return request.from().address();
        }
        return message instanceof OutboundHandshake.HandshakeRsp response
                ? response.from().address()
                : null;
    }

    public Link linkTo(Address address) {
        return new Link(transport.association(address));
    }

    public @Nullable Link linkTo(long uid) {
        Association association = transport.association(uid);
        return association == null ? null : new Link(association);
    }

    /**
     * Repeats the handshake if the condition holds. A restarted process drops this node's messages until it gets one,
     * and Artery repeats it only once per {@code inject-handshake-interval}.
     */
    public void repeatHandshakeIf(Address address, BiPredicate<Link, UniqueAddress> condition) {
        if (isShutdown() || address.equals(transport.localAddress().address())) {
            return;
        }
        try {
            Link link = linkTo(address);
            // Artery itself retries the first handshake with an address.
            UniqueAddress peer = link.peer();
            if (peer != null && condition.test(link, peer)) {
                link.association.sendControl(new OutboundHandshake.HandshakeReq(transport.localAddress(), address));
            }
        } catch (RuntimeException streamStopped) {
            // Artery is stopping, or is restarting the stream, which then begins with a handshake.
        }
    }

    /** Runs an action when the stream that receives from all message connections is between two messages. */
    public void whenReceiving(Runnable action) {
        Decoder.InboundCompressionAccess decoder = transport.inboundCompressionAccess();
        if (decoder != null) { // Any query will do, because the stream's own thread answers it.
            decoder.currentCompressionOriginUids()
                    .onComplete(
                            result -> {
                                action.run();
                                return BoxedUnit.UNIT;
                            },
                            ExecutionContext.parasitic$.MODULE$);
        }
    }

    /** The connections to one address, and their state when this object was created. */
    public static final class Link {
        private final Association association;
        private final AssociationState state;

        private Link(Association association) {
            this.association = association;
            this.state = association.associationState();
        }

        /** Returns the process that last completed a handshake, if any. */
        public @Nullable UniqueAddress peer() {
            return state.uniqueRemoteAddress().getOrElse(() -> null);
        }

        public boolean isQuarantined() {
            return state.isQuarantined();
        }

        /** Returns whether actors have a stream to the address, and it was used or answered recently. */
        boolean isInUse() {
            long maxIdleNanos =
                    association.settings().Advanced().InjectHandshakeInterval().toNanos();
            return association.isOrdinaryMessageStreamActive()
                    && System.nanoTime() - state.lastUsedTimestamp().get() < maxIdleNanos;
        }

        /** Artery keeps no kill switch for a message stream that has several outbound lanes. */
        public boolean canAbort(boolean isControl) {
            return isControl || association.settings().Advanced().OutboundLanes() == 1;
        }

        /** Returns an object that changes with every attempt to open the control connection; null before the first. */
        public @Nullable SharedKillSwitch controlConnection() {
            return association.associationState().controlIdleKillSwitch();
        }

        /**
         * Closes a connection, if there is one, as Artery closes an idle one. That neither quarantines the peer nor
         * counts as a failure. Messages that are on their way are lost, and the next one opens a new connection.
         */
        public void abort(boolean isControl) {
            // Only the connection of the control stream is stopped, because the stream resends system messages.
            SharedKillSwitch killSwitch = isControl ? controlConnection() : markMessageStreamIdle(association);
            if (killSwitch != null) {
                killSwitch.abort(Association.OutboundStreamStopIdleSignal$.MODULE$);
            }
        }
    }

    @SuppressWarnings("unchecked") // The type of Artery's field.
    private static @Nullable SharedKillSwitch markMessageStreamIdle(Association association) {
        try {
            Field field = Association.class.getDeclaredField("streamMatValues");
            Method setStopReason =
                    Association.class.getDeclaredMethod("setStopReason", int.class, Association.StopSignal.class);
            field.setAccessible(true);
            setStopReason.setAccessible(true);
            var streams = (AtomicReference<Map<Object, Association.OutboundStreamMatValues>>) field.get(association);
            Option<Association.OutboundStreamMatValues> stream =
                    Objects.requireNonNull(streams.get()).get(Association.OrdinaryQueueIndex());
            if (stream.isEmpty()) {
                return null;
            }
            setStopReason.invoke(
                    association, Association.OrdinaryQueueIndex(), Association.OutboundStreamStopIdleSignal$.MODULE$);
            return stream.get().streamKillSwitch();
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("Unsupported Pekko version: cannot close Artery's message stream", failure);
        }
    }
}
