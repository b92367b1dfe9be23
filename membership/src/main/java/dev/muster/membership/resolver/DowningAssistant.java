package dev.muster.membership.resolver;

import dev.muster.membership.swim.SwimExtension;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Runs, in order, the work of {@link DowningActor} that may take a lock, log or start a thread. It is a child actor with
 * a permanent thread, so that handing it a task does none of these. If a task throws, both actors stop.
 */
final class DowningAssistant implements Executor {
    private static final String THREAD = "muster-lease-assistant";

    private final ActorRef<Task> actor;

    private record Task(Consumer<ActorContext<?>> work) implements DeadLetterSuppression {}

    DowningAssistant(ActorContext<?> parent) {
        Behavior<Task> behavior = Behaviors.setup(context -> {
            Thread.currentThread().setName(THREAD);
            return Behaviors.receiveMessage(task -> {
                task.work().accept(context);
                return Behaviors.same();
            });
        });
        this.actor = parent.spawn(behavior, "assistant", DispatcherSelector.fromConfig(SwimExtension.DISPATCHER));
        parent.watch(actor);
    }

    @Override
    public void execute(Runnable task) {
        runWithContext(context -> task.run());
    }

    /** Runs a task that needs the assistant's context, to log or to start actors. */
    void runWithContext(Consumer<ActorContext<?>> task) {
        actor.tell(new Task(task));
    }
}
