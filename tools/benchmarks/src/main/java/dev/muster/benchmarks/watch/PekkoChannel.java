package dev.muster.benchmarks.watch;

import dev.muster.benchmarks.load.PekkoMessage.Note;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.pubsub.Topic;

/** Pekko's typed {@code Topic}. Each subscriber is an actor, and publishing is not acknowledged. */
final class PekkoChannel implements Channel {
    private static final CompletionStage<?> SENT = CompletableFuture.completedFuture(true);

    private final ActorSystem system;
    private final ActorRef<Topic.Command<Note>> topic;

    PekkoChannel(ActorSystem system, String name) {
        this.system = system;
        this.topic = Adapter.spawn(system, Topic.create(Note.class, name), name);
    }

    @Override
    public CompletionStage<?> publish(Tick tick) {
        topic.tell(Topic.publish(new Note(0, tick.sequence(), tick.dueNanos())));
        return SENT;
    }

    /** Spawns the subscribers under one parent, because top-level actors are larger. */
    @Override
    public void subscribe(List<Consumer<Tick>> subscribers) {
        Adapter.spawnAnonymous(system, Behaviors.<Note>setup(context -> {
            subscribers.forEach(
                    subscriber -> topic.tell(Topic.subscribe(context.spawnAnonymous(forwardTo(subscriber)))));
            return Behaviors.empty();
        }));
    }

    /** Every node has its own topic actor, which sends directly to those of the other nodes. */
    @Override
    public boolean isOwnedLocally() {
        return true;
    }

    private static Behavior<Note> forwardTo(Consumer<Tick> subscriber) {
        return Behaviors.receiveMessage(note -> {
            subscriber.accept(new Tick(note.sequence(), note.sentNanos()));
            return Behaviors.same();
        });
    }
}
