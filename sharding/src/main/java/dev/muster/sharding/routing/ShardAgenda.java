package dev.muster.sharding.routing;

import dev.muster.sharding.delivery.AgendaActor;
import dev.muster.sharding.delivery.AgendaActor.Enter;
import dev.muster.sharding.entity.ShardHost;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.pekko.actor.AbstractActor.ActorContext;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.TimerScheduler;
import org.apache.pekko.persistence.SnapshotProtocol.LoadSnapshotFailed;
import org.apache.pekko.persistence.SnapshotProtocol.LoadSnapshotResult;
import org.jspecify.annotations.Nullable;

/**
 * The way of a shard's owner actor to the {@link AgendaActor}. Most shards need none, so it looks for a snapshot first, which costs one read; that it does
 * a while after the shard has come, as others come with it. The owner actor hands on to {@link #receive} what it does not know. Not thread safe.
 */
final class ShardAgenda {
    private static final Duration LEAST_PAUSE = Duration.ofMillis(500);
    private static final Duration MOST_PAUSE = Duration.ofMillis(2500);
    private static final Duration LONG_PAUSE = Duration.ofSeconds(10);

    private final ActorContext context;
    private final TimerScheduler timers;
    private final String typeName;
    private final int shard;
    private final ShardHost host;
    /** Who has no answer yet. The actor may end before it has seen them all. */
    private final Set<Enter> open = ConcurrentHashMap.newKeySet();

    private @Nullable ActorRef actor;

    private enum Signal implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        LOOK,
        ENDED
    }

    ShardAgenda(ActorContext context, TimerScheduler timers, String typeName, int shard, ShardHost host) {
        this.context = context;
        this.timers = timers;
        this.typeName = typeName;
        this.shard = shard;
        this.host = host;
    }

    /** The shard has come to this node. */
    void begin() {
        long pause = ThreadLocalRandom.current().nextLong(LEAST_PAUSE.toMillis(), MOST_PAUSE.toMillis());
        timers.startSingleTimer(Signal.LOOK, Signal.LOOK, Duration.ofMillis(pause));
    }

    /** Takes a message that concerns the agenda; false if it is none. */
    boolean receive(Object message) {
        if (message instanceof Enter enter) {
            open.add(enter);
            opened().tell(
                            new Enter(enter.entityId(), enter.wakeMillis(), failure -> answer(enter, failure)),
                            context.self());
        } else if (message instanceof AgendaActor.Next || message instanceof AgendaActor.Failed) {
            if (actor != null) { // else the agenda has it come once more, if it is there at all
                actor.tell(message, context.self());
            }
        } else if (message == Signal.LOOK) {
            look();
        } else if (message instanceof LoadSnapshotResult result) {
            if (result.snapshot().isDefined()) {
                opened();
            }
        } else if (message instanceof LoadSnapshotFailed) {
            timers.startSingleTimer(Signal.LOOK, Signal.LOOK, LONG_PAUSE);
        } else if (message == Signal.ENDED) {
            actor = null;
            timers.startSingleTimer(Signal.LOOK, Signal.LOOK, LONG_PAUSE);
            List.copyOf(open)
                    .forEach(enter -> answer(enter, new IllegalStateException("its way to the journal ended")));
        } else {
            return false;
        }
        return true;
    }

    private void answer(Enter enter, @Nullable Throwable failure) {
        if (open.remove(enter)) {
            enter.then().accept(failure);
        }
    }

    private void look() {
        if (actor == null) {
            AgendaActor.look(context.system(), typeName, shard, context.self());
        }
    }

    private ActorRef opened() {
        if (actor == null) {
            actor = context.actorOf(AgendaActor.props(typeName, shard, host::wake, host.wakes()));
            context.watchWith(actor, Signal.ENDED);
        }
        return actor;
    }
}
