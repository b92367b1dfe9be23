package dev.muster.membership;

import dev.muster.membership.downing.Decision;
import dev.muster.membership.marker.Internal;
import dev.muster.membership.resolver.DowningExtension;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.threads.ApplicationCode;
import dev.muster.membership.threads.ListenerQueue;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.Adapter;

/**
 * This node's view of the cluster: the members, their reachability, and events for every change. Get the instance of a
 * Muster node from {@code Node.membership()}.
 *
 * <pre>{@code
 * Membership membership = node.membership();
 * membership.members().forEach(member -> System.out.println(member.node() + " is " + member.status()));
 * Subscription subscription = membership.subscribe(event -> {
 *     if (event instanceof MembershipEvent.Unreachable) {
 *         System.out.println("Cannot reach " + event.node().address());
 *     }
 * });
 * }</pre>
 *
 * <p>This class is thread safe. Reads of the members are wait-free and return the latest state that this node has
 * processed, so two consecutive reads may differ. Listeners passed to {@link #subscribe} run on threads of their
 * own, so one that throws or blocks affects only itself.
 */
public final class Membership implements AutoCloseable {
    private final MembershipView view;
    private final SwimExtension swim;
    private final DowningExtension downing;
    private final ApplicationCode applicationCode;
    private final ActorRef<MembershipActor.Command> actor;

    private Membership(
            MembershipView view,
            SwimExtension swim,
            DowningExtension downing,
            ApplicationCode applicationCode,
            ActorRef<MembershipActor.Command> actor) {
        this.view = view;
        this.swim = swim;
        this.downing = downing;
        this.applicationCode = applicationCode;
        this.actor = actor;
    }

    /**
     * Starts tracking the cluster membership of an actor system. Call this method once per system, before the node
     * joins, so that no event is missed. A Muster {@code Node} does this by itself.
     *
     * @param system the actor system of this node
     * @throws RuntimeException if the system is not configured with {@code pekko.actor.provider = cluster}
     */
    public static Membership start(ActorSystem<?> system) {
        MembershipView view = MembershipView.of(system);
        SwimExtension swim = SwimExtension.get(Adapter.toClassic(system));
        ActorRef<MembershipActor.Command> actor = system.systemActorOf(
                MembershipActor.create(view, swim),
                "muster-membership",
                DispatcherSelector.fromConfig(SwimExtension.DISPATCHER));
        return new Membership(
                view, swim, DowningExtension.get(Adapter.toClassic(system)), ApplicationCode.of(system), actor);
    }

    /**
     * Returns this node as a member. Its status is {@link Member.Status#JOINING} until the cluster has made it a full
     * member.
     */
    public Member self() {
        return view.self();
    }

    /** Returns a snapshot of all members, sorted by node id. The list is empty until this node has joined. */
    public List<Member> members() {
        return view.members();
    }

    /**
     * Returns the failure detector's view of this node and its peers: liveness, suspicion levels, round-trip times and
     * link status. The snapshot is at most about one protocol period old, or older in clusters of more than a thousand
     * nodes.
     *
     * @return the snapshot, or {@link MembershipHealth#UNKNOWN} if the system uses a failure detector other than SWIM
     */
    public MembershipHealth health() {
        return swim.health();
    }

    /**
     * Returns a snapshot of the failure detector's counters, or {@link SwimMetrics#NONE} if the system uses a failure
     * detector other than SWIM.
     */
    public SwimMetrics metrics() {
        return swim.metrics();
    }

    /**
     * Subscribes to membership events. The listener first receives the current state as events, member by member:
     * {@code Joined}, followed by {@code Up}, {@code Leaving} or {@code Downed}, and by {@code Unreachable},
     * {@code Suspected} and {@code LinkDown}, as far as they apply. It then receives every change.
     *
     * <p>Whatever the listener throws is logged, and the subscription continues. While the listener blocks, its events
     * wait. Beyond 10,000 of them, only the latest event of each kind is kept for each member, and none for a member
     * that has both joined and been removed in the meantime.
     *
     * @param listener called with one event at a time, on a thread that it may block
     * @return a handle that cancels the subscription when closed
     */
    public Subscription subscribe(Consumer<MembershipEvent> listener) {
        ListenerQueue<MembershipEvent> queue =
                applicationCode.newListenerQueue("A membership listener", listener, MemberTransitions::condense);
        Subscription subscription = subscribeInline(queue::add);
        return () -> {
            queue.close();
            subscription.close();
        };
    }

    /** Like {@link #subscribe}, for Muster's own listeners. They run in the actor that updates the members, and must not block. */
    @Internal
    public Subscription subscribeInline(Consumer<MembershipEvent> listener) {
        MembershipActor.Subscribe subscribe = new MembershipActor.Subscribe(listener);
        actor.tell(subscribe);
        return () -> actor.tell(new MembershipActor.Unsubscribe(subscribe));
    }

    /**
     * Reports that the process of a node has terminated, so that the cluster can remove it without waiting for failure
     * detection. This method is meant for a supervisor that started the process and observed its exit. It has no effect
     * unless Muster's downing provider is in use.
     *
     * <p>Never call it for a node that may still be running: its entities would be started elsewhere while they are
     * still active there.
     *
     * @param node the node whose process has terminated
     */
    public void ended(NodeId node) {
        downing.reportProcessExit(node);
    }

    /**
     * Returns the last 100 downing decisions of this node, oldest first. Each one names the downed members and the
     * reason. The list is empty unless Muster's downing provider is in use.
     */
    @Internal
    public List<Decision> decisions() {
        return downing.decisions();
    }

    /**
     * Subscribes to the future downing decisions of this node. Anything that the listener throws is logged, and the
     * subscription continues.
     *
     * @param listener called with one decision at a time, in order, on a thread that it may block
     * @return a handle that cancels the subscription when closed
     */
    @Internal
    public Subscription onDecision(Consumer<Decision> listener) {
        return downing.addDecisionListener(listener);
    }

    /**
     * Stops tracking the members and cancels all subscriptions made with {@link #subscribe}. The node does not leave
     * the cluster.
     */
    @Override
    public void close() {
        actor.tell(MembershipActor.Stop.INSTANCE);
    }
}
