package dev.muster.sharding.cluster.routing;

import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.delivery.WakeupScheduleActor.Register;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entities.shard.ShardHost;
import dev.muster.membership.retry.Backoff;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.apache.pekko.actor.AbstractActor.ActorContext;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Connects a shard's owner actor to the shard's {@link WakeupScheduleActor}, which it starts on demand. Most shards
 * have no wake-up schedule, so it first checks for a snapshot, which costs one read. The check has a random delay
 * because many shards start at the same time.
 *
 * <p>The actor stops after a failure of the store, and registrations are still sent to it until its termination has
 * been reported. Those that it leaves unanswered go to its successor. A registration therefore fails only because of a
 * store operation that began after it, or because the node has no lease.
 *
 * <p>The owner actor passes the messages that it does not handle itself to {@link #tryHandle}. Entities call
 * {@link #submit} on their own threads, because waking the owner actor would cost more than the command itself.
 */
final class WakeupScheduleClient {
    private static final Duration MIN_INITIAL_DELAY = Duration.ofMillis(500);
    private static final Duration MAX_INITIAL_DELAY = Duration.ofMillis(2500);
    private static final Duration RETRY_DELAY = Backoff.MAX_STORE_DELAY;

    private static final Duration LEASE_CHECK_INTERVAL = Duration.ofSeconds(1);

    private final ActorContext context;
    private final TimerScheduler timers;
    private final String typeName;
    private final int shard;
    private final ShardHost host;
    /**
     * The registrations that have not completed. They are tracked here because the actor may terminate before it has
     * processed them. They complete on any thread.
     */
    private final Set<PendingRegistration> pendingRegistrations = Collections.synchronizedSet(new LinkedHashSet<>());

    /** The commands that have found no actor, and those that must not overtake them. */
    private final Queue<Object> waitingCommands = new ArrayDeque<>();

    /** Only the owner actor changes it, and only while it holds this object's lock. */
    private @Nullable ActorRef scheduleActor;

    private enum Signal implements NoSerializationVerificationNeeded, DeadLetterSuppression {
        COMMANDS_WAITING,
        LOOK,
        FOUND,
        LOOKUP_FAILED,
        ACTOR_TERMINATED
    }

    private static final class PendingRegistration {
        final Register request;

        /** Whether its actor was started after it arrived, so that the actor cannot stop for an earlier failure. */
        boolean hasNewActor;

        PendingRegistration(Register request) {
            this.request = request;
        }
    }

    WakeupScheduleClient(ActorContext context, TimerScheduler timers, String typeName, int shard, ShardHost host) {
        this.context = context;
        this.timers = timers;
        this.typeName = typeName;
        this.shard = shard;
        this.host = host;
    }

    /** Schedules the check for a stored schedule. Called when the shard starts on this node. */
    void start() {
        long delayMillis = Platform.of(context.system())
                .random()
                .nextLong(MIN_INITIAL_DELAY.toMillis(), MAX_INITIAL_DELAY.toMillis());
        timers.startSingleTimer(Signal.LOOK, Signal.LOOK, Duration.ofMillis(delayMillis));
    }

    /** Sends a command to the schedule. Commands arrive in the order of these calls. Thread safe. */
    synchronized void submit(Object command) {
        if (scheduleActor != null && waitingCommands.isEmpty()) {
            forward(command);
            return;
        }
        waitingCommands.add(command);
        if (waitingCommands.size() == 1) {
            context.self().tell(Signal.COMMANDS_WAITING, ActorRef.noSender());
        }
    }

    /** Handles a message that concerns the wake-up schedule. Returns false for any other message. */
    synchronized boolean tryHandle(Object message) {
        if (message instanceof Register
                || message instanceof WakeupScheduleActor.Reschedule
                || message instanceof WakeupScheduleActor.ActivationFailed) {
            submit(message);
        } else if (message == Signal.COMMANDS_WAITING) {
            while (!waitingCommands.isEmpty()) {
                forward(waitingCommands.remove());
            }
        } else if (message == Signal.LOOK) {
            checkForSnapshot();
        } else if (message == Signal.FOUND) {
            startActorOnceLeased();
        } else if (message == Signal.LOOKUP_FAILED) {
            timers.startSingleTimer(Signal.LOOK, Signal.LOOK, RETRY_DELAY);
        } else if (message == Signal.ACTOR_TERMINATED) {
            onActorTerminated();
        } else {
            return false;
        }
        return true;
    }

    private void forward(Object command) {
        if (command instanceof Register registration) {
            PendingRegistration pending = new PendingRegistration(registration);
            pending.hasNewActor = scheduleActor == null;
            pendingRegistrations.add(pending);
            send(pending);
        } else if (scheduleActor != null) { // Otherwise a stored schedule just activates the entity once more.
            scheduleActor.tell(command, context.self());
        }
    }

    private void send(PendingRegistration pending) {
        Register tracked = new Register(
                pending.request.entityId(),
                pending.request.wakeupMillis(),
                failure -> completeRegistration(pending, failure));
        getOrStartActor().tell(tracked, context.self());
    }

    /** The actor may have failed because the shard has a new owner, so a successor needs a lease to take the fence. */
    private void onActorTerminated() {
        scheduleActor = null;
        timers.startSingleTimer(Signal.LOOK, Signal.LOOK, RETRY_DELAY);
        for (PendingRegistration pending : List.copyOf(pendingRegistrations)) {
            if (!pending.hasNewActor && host.hasLease()) {
                pending.hasNewActor = true;
                send(pending);
            } else {
                completeRegistration(
                        pending,
                        new IllegalStateException(
                                "cannot store the wake-up schedule; check the store and the node's lease"));
            }
        }
    }

    private void completeRegistration(PendingRegistration pending, @Nullable Throwable failure) {
        if (pendingRegistrations.remove(pending)) {
            pending.request.callback().accept(failure);
        }
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The outcome is sent to the owner actor.
    private void checkForSnapshot() {
        if (scheduleActor == null) {
            ActorRef self = context.self();
            WakeupScheduleActor.isStored(context.system(), typeName, shard).whenComplete((isStored, failure) -> {
                if (failure != null || isStored) {
                    self.tell(failure == null ? Signal.FOUND : Signal.LOOKUP_FAILED, ActorRef.noSender());
                }
            });
        }
    }

    /** Without a lease, the actor could take the fence from the shard's next owner, and fail its next write. */
    private void startActorOnceLeased() {
        if (host.hasLease()) {
            getOrStartActor();
        } else {
            timers.startSingleTimer(Signal.FOUND, Signal.FOUND, LEASE_CHECK_INTERVAL);
        }
    }

    private ActorRef getOrStartActor() {
        if (scheduleActor == null) {
            scheduleActor = context.actorOf(
                    WakeupScheduleActor.props(typeName, shard, host::wake, host.wakeupPermits(), host.hasProcesses()));
            context.watchWith(scheduleActor, Signal.ACTOR_TERMINATED);
        }
        return scheduleActor;
    }
}
