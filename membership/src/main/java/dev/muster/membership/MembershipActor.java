package dev.muster.membership;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.swim.SwimOutput;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.ClusterEvent.ClusterShuttingDown$;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.ClusterEvent.ReachabilityEvent;
import org.apache.pekko.cluster.ClusterEvent.UnreachableMember;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;

/**
 * Applies Pekko's cluster events to the {@link MembershipView}, and publishes them to subscribers together with SWIM's
 * suspicions and link changes. This actor makes no membership decisions.
 */
final class MembershipActor extends AbstractBehavior<MembershipActor.Command> {

    sealed interface Command {}

    /**
     * Adds a listener, which first receives the current state as events. Subscriptions are compared by identity, so the
     * same listener can be added twice.
     */
    static final class Subscribe implements Command {
        private final Consumer<MembershipEvent> listener;

        Subscribe(Consumer<MembershipEvent> listener) {
            this.listener = listener;
        }
    }

    /** Cancels the subscription that {@code subscribe} created. */
    record Unsubscribe(Subscribe subscribe) implements Command {}

    /** Stops the actor, which cancels all subscriptions. */
    enum Stop implements Command {
        INSTANCE
    }

    private record ClusterEventReceived(ClusterDomainEvent event) implements Command {}

    private record SwimOutputReceived(SwimOutput output) implements Command {}

    private final MembershipView view;
    private final SuspicionTracker suspicionTracker = new SuspicionTracker();
    private final Set<Subscribe> subscribers = new LinkedHashSet<>();
    private final Subscription swim;
    private boolean isShuttingDown;

    private MembershipActor(ActorContext<Command> context, MembershipView view, SwimExtension swim) {
        super(context);
        this.view = view;
        ActorRef<Command> self = context.getSelf();
        this.swim = swim.addListener(output -> self.tell(new SwimOutputReceived(output)));
    }

    /** Creates the behavior, which subscribes to Pekko's cluster events and to the outputs of {@code swim}. */
    static Behavior<Command> create(MembershipView view, SwimExtension swim) {
        return Behaviors.setup(context -> {
            Cluster.get(context.getSystem())
                    .subscriptions()
                    .tell(org.apache.pekko.cluster.typed.Subscribe.create(
                            context.messageAdapter(ClusterDomainEvent.class, ClusterEventReceived::new),
                            ClusterDomainEvent.class));
            return new MembershipActor(context, view, swim);
        });
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(ClusterEventReceived.class, received -> onClusterEvent(received.event()))
                .onMessage(SwimOutputReceived.class, received -> onSwimOutput(received.output()))
                .onMessage(Subscribe.class, this::onSubscribe)
                .onMessage(Unsubscribe.class, command -> onUnsubscribe(command.subscribe()))
                .onMessage(Stop.class, stop -> Behaviors.stopped())
                .onSignal(PostStop.class, stopped -> onPostStop())
                .build();
    }

    private Behavior<Command> onClusterEvent(ClusterDomainEvent event) {
        if (event instanceof ClusterShuttingDown$) {
            isShuttingDown = true;
        } else if (event instanceof MemberRemoved removed) {
            onMemberRemoved(removed);
        } else if (event instanceof MemberEvent change) {
            NodeId node = MembershipView.toNodeId(change.member().uniqueAddress());
            updateMember(MembershipView.toMember(change.member(), view.isReachable(node)));
        } else if (event instanceof ReachabilityEvent change) {
            updateMember(MembershipView.toMember(change.member(), !(change instanceof UnreachableMember)));
        }
        return this;
    }

    private void updateMember(Member after) {
        Optional<Member> before = view.find(after.node());
        view.put(after);
        List<MembershipEvent> events = MemberTransitions.eventsBetween(before, after);
        events.forEach(this::logEvent);
        publish(events);
        publish(suspicionTracker.onMemberChanged(after, before.isEmpty()));
    }

    private Behavior<Command> onSwimOutput(SwimOutput output) {
        publish(suspicionTracker.onSwimOutput(
                output, SuspicionTracker.affectedNode(output).flatMap(view::find)));
        return this;
    }

    private Behavior<Command> onPostStop() {
        swim.close();
        return this;
    }

    /**
     * Removes a member from the view. When this node shuts down, Pekko reports every member as removed, so those
     * reports are ignored except for the one about this node.
     */
    private void onMemberRemoved(MemberRemoved removed) {
        NodeId node = MembershipView.toNodeId(removed.member().uniqueAddress());
        boolean isSelf = node.equals(view.self().node());
        if (isShuttingDown && !isSelf) {
            return;
        }
        view.remove(node);
        if (!isSelf) {
            String outcome = removed.previousStatus().equals(MemberStatus.down()) ? "is removed" : "has left";
            int count = view.members().size();
            OneLineLogger.of(getContext()).info("[{}] {}; members: {}", node.address(), outcome, count);
        }
        suspicionTracker.remove(node);
        publish(List.of(new MembershipEvent.Removed(node)));
    }

    /**
     * Logs when a member comes up and when this node starts to leave. Members that were up before this node are not
     * logged.
     */
    private void logEvent(MembershipEvent event) {
        boolean isSelf = event.node().equals(view.self().node());
        if (isSelf && event instanceof MembershipEvent.Leaving) {
            OneLineLogger.of(getContext()).info("This node is leaving the cluster");
        } else if (event instanceof MembershipEvent.Up && view.self().status() == Member.Status.UP) {
            String subject = isSelf ? "This node" : "[" + event.node().address() + "]";
            OneLineLogger.of(getContext())
                    .info("{} is up; members: {}", subject, view.members().size());
        }
    }

    private Behavior<Command> onSubscribe(Subscribe subscriber) {
        subscribers.add(subscriber);
        for (Member member : view.members()) {
            MemberTransitions.eventsBetween(Optional.empty(), member)
                    .forEach(event -> notifySubscriber(subscriber, event));
            suspicionTracker.replayEventsFor(member.node()).forEach(event -> notifySubscriber(subscriber, event));
        }
        return this;
    }

    private Behavior<Command> onUnsubscribe(Subscribe subscriber) {
        subscribers.remove(subscriber);
        return this;
    }

    private void publish(List<MembershipEvent> events) {
        events.forEach(event -> List.copyOf(subscribers).forEach(subscriber -> notifySubscriber(subscriber, event)));
    }

    private void notifySubscriber(Subscribe subscriber, MembershipEvent event) {
        try {
            subscriber.listener.accept(event);
        } catch (RuntimeException failure) {
            OneLineLogger.of(getContext()).error("Failed to pass [{}] to a component of this node", event, failure);
        }
    }
}
