package dev.muster.sharding.cluster.transport;

import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;

/**
 * Passes incoming credit to the outbound streams. Each node has one, separate from the inbound stream actors, so that
 * the credit that a busy stream needs never queues behind messages.
 */
public final class CreditActor extends AbstractActor {
    private final StreamTransport transport;

    private CreditActor(StreamTransport transport) {
        this.transport = transport;
    }

    static ActorRef start(StreamTransport transport) {
        Props props = Props.create(CreditActor.class, () -> new CreditActor(transport))
                .withDispatcher(StreamTransport.DISPATCHER);
        return transport.endpoint().startActor(props, "muster-credit");
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder().match(StreamCredit.class, transport::onCredit).build();
    }
}
