package dev.muster.benchmarks.load;

import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.DeadLetter;
import org.apache.pekko.actor.Dropped;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Counts the dead letters and dropped messages of an actor system. A round that has any is invalid. Thread safe. */
public final class DeadLetterCounter {
    private final AtomicLong count = new AtomicLong();
    private volatile String lastDescription = "none";

    private DeadLetterCounter() {}

    /** Creates a counter that is subscribed to the event stream of {@code system}. */
    public static DeadLetterCounter subscribe(ActorSystem system) {
        DeadLetterCounter counter = new DeadLetterCounter();
        Behavior<Object> behavior = Behaviors.receiveMessage(event -> {
            counter.onEvent(event);
            return Behaviors.same();
        });
        ActorRef listener =
                Adapter.toClassic(Adapter.toTyped(system).systemActorOf(behavior, "dead-letters", Props.empty()));
        system.eventStream().subscribe(listener, DeadLetter.class);
        system.eventStream().subscribe(listener, Dropped.class);
        return counter;
    }

    public long count() {
        return count.get();
    }

    /** Returns the message class and recipient of the latest dead letter, without spaces. */
    public String lastDescription() {
        return lastDescription;
    }

    private void onEvent(Object event) {
        if (event instanceof DeadLetter dead) {
            recordUndelivered(dead.message(), dead.recipient());
        } else if (event instanceof Dropped dropped) {
            recordUndelivered(dropped.message(), dropped.recipient());
        }
    }

    private void recordUndelivered(Object message, ActorRef recipient) {
        count.incrementAndGet();
        String recipientPath = recipient.path().toStringWithoutAddress();
        lastDescription = (message.getClass().getName() + "->" + recipientPath).replace(' ', '_');
    }
}
