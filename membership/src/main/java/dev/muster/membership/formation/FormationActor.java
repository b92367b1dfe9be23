package dev.muster.membership.formation;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.discovery.ContactSearch;
import dev.muster.membership.discovery.Discovery;
import dev.muster.membership.formation.FormationCodec.Packet;
import dev.muster.membership.lease.DowningExtension;
import dev.muster.membership.lease.Records;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.swim.Fact;
import dev.muster.membership.swim.MembershipView;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.SwimExtension;
import dev.muster.membership.wire.ControlFrame;
import dev.muster.membership.wire.ControlTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.ClusterEvent.ClusterShuttingDown$;
import org.apache.pekko.cluster.ClusterEvent.MemberDowned;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberLeft;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.jspecify.annotations.Nullable;

/** Drives {@link Formation}: asks for contact points, passes on what SWIM and Pekko say, carries its outputs out. */
final class FormationActor extends AbstractBehavior<FormationActor.Command> implements Output.Handler {
    private static final int MOST_PATIENCE_FACTOR = 3;
    private static final Duration LEASE_INTERVAL = Duration.ofSeconds(1);
    private static final Duration WORTH_TELLING = Duration.ofSeconds(5);

    /** What the actor is told. */
    sealed interface Command {}

    /** A frame that arrived, not yet looked at. */
    record Received(ControlFrame frame) implements Command {}

    /** An event of Pekko's cluster. */
    record Followed(ClusterDomainEvent event) implements Command {}

    /** What SWIM holds of a node has changed. */
    record Learned(Fact fact) implements Command {}

    private record Answered(Discovery.Answer answer) implements Command {}

    private record Unanswered(String why) implements Command {}

    private record Recorded(Records.Seen seen) implements Command {}

    private record Unrecorded(String why) implements Command {}

    private record Admitted(Output.Join join) implements Command {}

    private record NotAdmitted(String why) implements Command {}

    private enum Timer implements Command {
        TICK,
        LEASE,
        ASK,
        OVERDUE,
        TELL
    }

    /**
     * What the actor works with.
     *
     * @param formation the machine, from now on the actor's own
     * @param discovery asked on {@code blocking}, one question at a time
     * @param search which contact points are looked for, from now on the actor's own
     * @param admission completes once this node may join those nodes; never, if it must not
     * @param status where others read how it goes
     * @param records what the store keeps of the cluster; null where none does
     */
    record Setup(
            NodeId self,
            Formation formation,
            FormationSettings settings,
            FormationCodec codec,
            ControlTransport transport,
            SwimExtension swim,
            Cluster cluster,
            DowningExtension lease,
            Discovery discovery,
            ContactSearch search,
            Executor blocking,
            Function<List<NodeId>, CompletionStage<?>> admission,
            FormationStatus status,
            @Nullable Records records) {}

    private final Setup setup;
    private final Formation formation;
    private final TimerScheduler<Command> timers;
    private final SortedMap<NodeId, Standing> group = new TreeMap<>();
    private final Set<NodeId> members = new TreeSet<>();
    private final ContactSearch search;
    private Output.@Nullable Join join;
    private ClusterRecord known = ClusterRecord.NONE;

    private FormationActor(ActorContext<Command> context, TimerScheduler<Command> timers, Setup setup) {
        super(context);
        context.setLoggerName(FormationActor.class);
        this.setup = setup;
        this.formation = setup.formation();
        this.search = setup.search();
        this.timers = timers;
        timers.startTimerWithFixedDelay(Timer.LEASE, LEASE_INTERVAL);
        ask();
        carryOut(formation.tick(now()));
    }

    /** An actor that runs {@code setup}; it is to be told the cluster's events and SWIM's facts. */
    static Behavior<Command> create(Setup setup) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new FormationActor(context, timers, setup)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Received.class, received -> receive(received.frame()))
                .onMessage(Learned.class, learned -> learn(learned.fact()))
                .onMessage(Followed.class, followed -> follow(followed.event()))
                .onMessage(Answered.class, answered -> take(answered.answer()))
                .onMessage(Unanswered.class, unanswered -> askLater(unanswered.why()))
                .onMessage(Admitted.class, admitted -> join(admitted))
                .onMessage(NotAdmitted.class, this::stayOut)
                .onMessage(Recorded.class, recorded -> take(recorded.seen()))
                .onMessage(Unrecorded.class, unrecorded -> carryOut(formation.recordFailed(now(), unrecorded.why())))
                .onMessageEquals(Timer.TICK, () -> carryOut(formation.tick(now())))
                .onMessageEquals(
                        Timer.LEASE,
                        () -> carryOut(formation.mayAct(now(), setup.lease().isValid())))
                .onMessageEquals(Timer.ASK, this::ask)
                .onMessageEquals(Timer.TELL, this::tellWait)
                .onMessageEquals(Timer.OVERDUE, () -> complain("the source of contact points does not answer"))
                .onSignal(PostStop.class, stopped -> end())
                .build();
    }

    /** Whoever waits for the cluster is told, whyever this ends; after an orderly end nobody does. */
    private Behavior<Command> end() {
        setup.status().dissolved("stopped to look for its cluster; the log says why");
        return this;
    }

    // ---- contact points

    private Behavior<Command> ask() {
        timers.startSingleTimer(
                Timer.OVERDUE, setup.settings().discoveryInterval().multipliedBy(MOST_PATIENCE_FACTOR));
        getContext()
                .pipeToSelf(
                        setup.discovery().askOn(setup.blocking()),
                        (answer, failure) -> answer != null ? new Answered(answer) : new Unanswered(reason(failure)));
        return this;
    }

    private static String reason(@Nullable Throwable failure) {
        Throwable cause = failure;
        while (cause != null && cause.getCause() != null && !(cause instanceof IOException)) {
            cause = cause.getCause();
        }
        return cause == null ? "no answer" : String.valueOf(cause.getMessage());
    }

    private Behavior<Command> take(Discovery.Answer answer) {
        setup.status().contacts(search.answered(answer.contacts(), group.keySet()));
        askLater(String.join("; ", answer.complaints()));
        return carryOut(formation.discovered(now(), search.known(answer.contacts(), group.keySet())));
    }

    /** The question has ended, with or without an answer; what was known before stays. */
    private Behavior<Command> askLater(String fault) {
        timers.cancel(Timer.OVERDUE);
        timers.startSingleTimer(Timer.ASK, setup.settings().discoveryInterval());
        return complain(fault);
    }

    /** Logs what is wrong once, until it changes. */
    private Behavior<Command> complain(String fault) {
        if (!fault.equals(setup.status().complaint())) {
            setup.status().complaint(fault);
            if (fault.isEmpty()) {
                OneLineLogger.of(getContext()).info("The source of contact points answers as it should again");
            } else {
                OneLineLogger.of(getContext()).warn("Contact points: {}", fault);
            }
        }
        return this;
    }

    // ---- what others say

    private Behavior<Command> receive(ControlFrame frame) {
        setup.transport()
                .read(frame, setup.codec()::isOurs, setup.codec()::decode)
                .ifPresent(packet -> carryOut(formation.receive(now(), packet.from(), packet.message())));
        return this;
    }

    private Behavior<Command> learn(Fact fact) {
        if (fact.node().equals(setup.self())) {
            return this;
        }
        group.remove(fact.node());
        if ((fact.status() == Status.ALIVE || fact.status() == Status.SUSPECT) && !fact.isLeaving()) {
            Standing.parse(fact.metadata().bytes()).ifPresent(standing -> group.put(fact.node(), standing));
        }
        return carryOut(formation.peers(now(), group));
    }

    private Behavior<Command> follow(ClusterDomainEvent event) {
        if (event instanceof ClusterShuttingDown$) {
            return carryOut(formation.lost(now()));
        }
        if (event instanceof MemberEvent change) {
            NodeId node = MembershipView.nodeOf(change.member().uniqueAddress());
            if (change instanceof MemberRemoved || change instanceof MemberDowned) {
                members.remove(node);
                return node.equals(setup.self()) ? carryOut(formation.lost(now())) : countMembers();
            }
            if (change instanceof MemberLeft && node.equals(setup.self())) {
                formation.leaves();
            }
            members.add(node);
            return countMembers();
        }
        return this;
    }

    private Behavior<Command> countMembers() {
        return carryOut(formation.membersAre(now(), members.contains(setup.self()) ? members : Set.of()));
    }

    // ---- carrying out

    private Behavior<Command> carryOut(List<Output> outputs) {
        outputs.forEach(output -> output.handledBy(this));
        long delayNanos = Math.max(1_000_000, formation.nextTickNanos() - now());
        timers.startSingleTimer(Timer.TICK, Duration.ofNanos(delayNanos));
        return this;
    }

    @Override
    public void send(Output.Send output) {
        setup.transport().send(output.to(), setup.codec().encode(new Packet(setup.self(), output.message())));
    }

    @Override
    public void form(Output.Form output) {
        OneLineLogger.of(getContext()).info("Forms the cluster [{}]", Long.toHexString(output.clusterId()));
        join = null;
        setup.cluster().join(setup.cluster().selfAddress());
    }

    @Override
    public void join(Output.Join output) {
        join = output;
        getContext()
                .pipeToSelf(
                        admissionTo(output),
                        (admitted, failure) ->
                                failure == null ? new Admitted(output) : new NotAdmitted(reason(failure)));
    }

    /** This calls the user's function: if it throws, this admission is refused and nothing else ends. */
    private CompletionStage<?> admissionTo(Output.Join output) {
        try {
            return setup.admission().apply(output.members());
        } catch (RuntimeException thrown) {
            return CompletableFuture.failedStage(thrown);
        }
    }

    private Behavior<Command> join(Admitted admitted) {
        if (admitted.join().equals(join)) {
            List<Address> addresses = admitted.join().members().stream()
                    .map(setup.transport()::addressOf)
                    .toList();
            OneLineLogger.of(getContext())
                    .info(
                            "Joins the cluster [{}] through {}",
                            Long.toHexString(admitted.join().clusterId()),
                            admitted.join().members().stream()
                                    .map(NodeId::address)
                                    .toList());
            setup.cluster().joinSeedNodes(addresses);
        }
        return this;
    }

    private Behavior<Command> stayOut(NotAdmitted refused) {
        OneLineLogger.of(getContext()).warn("This node does not join: {}", refused.why());
        return this;
    }

    @Override
    public void describe(Output.Describe output) {
        setup.status().described(output.standing());
        if (setup.records() != null && output.standing().clusterId() != 0) {
            setup.lease().isOf(output.standing().clusterId(), setup.records(), known);
        }
        setup.swim().describe(output.standing().toBytes());
    }

    @Override
    public void dissolve(Output.Dissolve output) {
        OneLineLogger.of(getContext()).warn("This node {}", output.why());
        setup.status().dissolved(output.why());
        setup.cluster().down(setup.cluster().selfAddress());
    }

    @Override
    public void waiting(Output.Waiting output) {
        setup.status().waiting(output.why());
        if (output.why().isEmpty()) {
            timers.cancel(Timer.TELL);
        } else {
            timers.startSingleTimer(Timer.TELL, WORTH_TELLING);
        }
    }

    /** A start goes through many waits that nobody notices; what is logged has lasted. */
    private Behavior<Command> tellWait() {
        OneLineLogger.of(getContext()).info("This node {}", setup.status().waiting());
        return this;
    }

    // ---- the record in the store

    @Override
    public void readRecord(Output.ReadRecord output) {
        ask(Records::read);
    }

    @Override
    public void writeRecord(Output.WriteRecord output) {
        ask(records -> records.replace(output.next()));
    }

    private void ask(Function<Records, CompletionStage<ClusterRecord>> question) {
        Records records = setup.records();
        if (records == null) {
            throw new AssertionError("no store keeps a record");
        }
        getContext()
                .pipeToSelf(
                        question.apply(records).thenCompose(records::look),
                        (seen, failure) -> seen != null ? new Recorded(seen) : new Unrecorded(reason(failure)));
    }

    private Behavior<Command> take(Records.Seen seen) {
        known = seen.record();
        search.recorded(known.voters(), group.keySet());
        return carryOut(formation.recordIs(now(), seen.record(), seen.closed()));
    }

    private static long now() {
        return System.nanoTime();
    }
}
