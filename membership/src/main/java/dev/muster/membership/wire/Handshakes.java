package dev.muster.membership.wire;

import java.time.Duration;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.apache.pekko.remote.artery.Association;
import org.apache.pekko.remote.artery.OutboundHandshake;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Repeats Artery's handshake on demand. A restarted process drops this node's messages until it gets one, and Artery
 * repeats it only once per {@code inject-handshake-interval}. Thread safe.
 */
public final class Handshakes {
    /** Artery's default interval. */
    public static final Duration USUAL_INTERVAL = Duration.ofSeconds(1);

    private final @Nullable ArteryTransport artery;

    public Handshakes(ExtendedActorSystem system) {
        artery = system.provider() instanceof RemoteActorRefProvider provider
                        && provider.transport() instanceof ArteryTransport transport
                ? transport
                : null;
    }

    /** Returns the addresses that this node has been in contact with. */
    public Set<Address> peers() {
        return artery == null ? Set.of() : CollectionConverters.asJava(artery.remoteAddresses());
    }

    /** Repeats the handshake if actors have a stream to {@code address}, and it was used or answered recently. */
    public void repeatIfInUse(Address address) {
        repeatIf(
                address,
                association -> association.isOrdinaryMessageStreamActive()
                        && System.nanoTime()
                                        - association
                                                .associationState()
                                                .lastUsedTimestamp()
                                                .get()
                                < association
                                        .settings()
                                        .Advanced()
                                        .InjectHandshakeInterval()
                                        .toNanos());
    }

    /** Repeats the handshake if the process with {@code uid} may not be the one that got the last. */
    void repeatIfInDoubt(Address address, long uid, boolean mayHaveRestarted) {
        repeatIf(
                address,
                association -> mayHaveRestarted
                        || association
                                        .associationState()
                                        .uniqueRemoteAddress()
                                        .get()
                                        .uid()
                                != uid);
    }

    private void repeatIf(Address address, Predicate<Association> condition) {
        if (artery == null
                || artery.isShutdown()
                || address.equals(artery.localAddress().address())) {
            return;
        }
        try {
            Association association = artery.association(address);
            // Artery itself retries the first handshake with an address.
            if (association.associationState().uniqueRemoteAddress().isDefined() && condition.test(association)) {
                association.sendControl(new OutboundHandshake.HandshakeReq(artery.localAddress(), address));
            }
        } catch (RuntimeException streamStopped) {
            // Artery is stopping, or is restarting the stream, which then begins with a handshake.
        }
    }
}
