package dev.muster.benchmarks.load;

import java.util.function.LongConsumer;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.UntypedAbstractActor;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The Pekko equivalent of {@link CounterEntity} and {@link MinimalEntity}, available as a typed behavior and as a
 * classic actor.
 */
final class PekkoCounter {
    private final String id;
    private final MessageSink sink;
    private final long activatedNanos = System.nanoTime();
    private long total;

    private PekkoCounter(String id, MessageSink sink) {
        this.id = id;
        this.sink = sink;
    }

    /** Uses the kind of typed behavior with the least overhead. */
    static Behavior<PekkoMessage> typedBehavior(String id, MessageSink sink) {
        PekkoCounter counter = new PekkoCounter(id, sink);
        return Behaviors.receiveMessage(message -> {
            if (message instanceof PekkoMessage.TypedRequest typedRequest) {
                counter.receive(
                        typedRequest.request(), total -> typedRequest.replyTo().tell(total));
            } else {
                counter.receive(message, total -> {});
            }
            return Behaviors.same();
        });
    }

    /** Uses the kind of classic actor with the least overhead. */
    static Props classicProps(MessageSink sink) {
        return Props.create(ClassicActor.class, () -> new ClassicActor(sink));
    }

    private void receive(PekkoMessage message, LongConsumer reply) {
        if (message instanceof PekkoMessage.Add add) {
            total++;
            sink.counters().increment(add.sender());
        } else if (message instanceof PekkoMessage.Ask || message instanceof PekkoMessage.Touch) {
            total++;
            reply.accept(total);
        } else if (message instanceof PekkoMessage.Note note) {
            total++;
            sink.arrivalListener().onArrival(id, note.sender(), note.sequence(), note.sentNanos());
        } else if (message instanceof PekkoMessage.Locate) {
            reply.accept(ProcessHandle.current().pid());
        } else if (message instanceof PekkoMessage.Since) {
            reply.accept(activatedNanos);
        } else {
            throw new AssertionError("unhandled " + message);
        }
    }

    private static final class ClassicActor extends UntypedAbstractActor {
        private final PekkoCounter counter;

        ClassicActor(MessageSink sink) {
            counter = new PekkoCounter(self().path().name(), sink);
        }

        @Override
        public void onReceive(Object message) {
            counter.receive((PekkoMessage) message, total -> sender().tell(total, self()));
        }
    }
}
