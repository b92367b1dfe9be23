package dev.muster.suites;

import dev.muster.runtime.Node;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.pattern.Patterns;

/**
 * Saturates the ordinary stream to every other node with user messages. A fixed number of large messages is always in
 * flight to each node, and each acknowledgment triggers the next. The number is below the stream's queue capacity, so
 * none is dropped. All messages share one array at the sender, so queuing them takes almost no memory.
 */
final class Flood extends AbstractActor {
    private static final String NAME = "muster-test-flood";
    private static final int PAYLOAD_BYTES = 128 * 1024;
    private static final int UNDER_WAY = 1_000;
    private static final byte[] PAYLOAD = new byte[PAYLOAD_BYTES];
    private static final byte[] CREDIT = new byte[0];
    private static final byte[] QUESTION = new byte[1];
    private static final AtomicLong RECEIVED = new AtomicLong();

    private record Begin(List<String> addresses) {}

    private enum End {
        INSTANCE
    }

    private boolean isOver;

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(byte[].class, this::receive)
                .match(Begin.class, this::begin)
                .match(End.class, end -> isOver = true)
                .build();
    }

    private void receive(byte[] bytes) {
        if (bytes.length == PAYLOAD_BYTES) {
            RECEIVED.incrementAndGet();
            getSender().tell(CREDIT, getSelf());
        } else if (bytes.length == QUESTION.length) {
            getSender().tell(CREDIT, getSelf());
        } else if (!isOver) {
            getSender().tell(PAYLOAD, getSelf());
        }
    }

    private void begin(Begin begin) {
        for (String address : begin.addresses()) {
            for (int i = 0; i < UNDER_WAY; i++) {
                getContext()
                        .actorSelection(path(getContext().getSystem().name(), address))
                        .tell(PAYLOAD, getSelf());
            }
        }
    }

    private static String path(String system, String address) {
        return "pekko://" + system + "@" + address + "/system/" + NAME;
    }

    /** Starts the flood actor on this node, so that it can receive. */
    static void open(Node node) {
        ((ExtendedActorSystem) Adapter.toClassic(node.system()))
                .systemActorOf(Props.create(Flood.class, Flood::new), NAME);
    }

    /** Starts sending to the nodes at {@code addresses}, on which {@link #open} must have been called. */
    static void begin(Node node, List<String> addresses) {
        own(node).tell(new Begin(addresses), ActorRef.noSender());
    }

    /** Stops sending. Messages in flight still arrive. */
    static void end(Node node) {
        own(node).tell(End.INSTANCE, ActorRef.noSender());
    }

    private static org.apache.pekko.actor.ActorSelection own(Node node) {
        return Adapter.toClassic(node.system()).actorSelection("/system/" + NAME);
    }

    /** Returns the number of bytes that this node has received. */
    static long received() {
        return RECEIVED.get() * PAYLOAD_BYTES;
    }

    /**
     * Measures the round trip of a small message to {@code address}, including its wait in the ordinary stream's queue.
     */
    static Duration roundTrip(Node node, String address) throws Exception {
        long beginNanos = System.nanoTime();
        var system = Adapter.toClassic(node.system());
        Patterns.ask(system.actorSelection(path(system.name(), address)), QUESTION, Duration.ofSeconds(20))
                .toCompletableFuture()
                .get();
        return Duration.ofNanos(System.nanoTime() - beginNanos);
    }
}
