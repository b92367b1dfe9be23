package dev.muster.sharding.cluster.transport;

import dev.muster.membership.NodeId;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.remote.AddressUidExtension;

/**
 * A node's identity, and the well-known actors through which nodes reach each other. A real node uses Pekko's remoting.
 * Simulated nodes share one actor system, and have a simulated network between them. Thread safe.
 */
public interface NodeEndpoint {
    NodeId self();

    /** Starts an actor that other nodes can find by its name. */
    ActorRef startActor(Props props, String name);

    ActorRef actorOn(NodeId node, String name);

    /** The endpoint of an actor system that has a remote address. */
    record Remoting(ExtendedActorSystem system) implements NodeEndpoint {
        @Override
        public NodeId self() {
            Address address = system.provider().getDefaultAddress();
            return new NodeId(
                    address.getHost().orElseThrow(),
                    address.getPort().orElseThrow(),
                    AddressUidExtension.get((ActorSystem) system).longAddressUid());
        }

        @Override
        public ActorRef startActor(Props props, String name) {
            return system.systemActorOf(props, name);
        }

        @Override
        public ActorRef actorOn(NodeId node, String name) {
            Address own = system.provider().getDefaultAddress();
            Address address = Address.apply(own.protocol(), own.system(), node.host(), node.port());
            return system.provider().resolveActorRef(address + "/system/" + name);
        }
    }
}
