package dev.muster.membership.resolver;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Accusation;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.KeepMajority;
import dev.muster.membership.downing.PartitionSketch;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Strategy;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.Claim;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.nodelease.LeaseMessages;
import dev.muster.membership.nodelease.LeasePolls;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Drives the {@link DowningStateMachine} of one member, A by default. Its peers exist only as node IDs, and tests send
 * messages on their behalf.
 *
 * <p>The lease lasts 3 s, the guard is 500 ms, the stability period is 1 s, and a node on the losing side downs itself
 * after 5 s. A renewal is therefore due every 500 ms.
 */
public final class DowningHarness {
    public static final NodeId A = PartitionSketch.node("A");
    public static final NodeId B = PartitionSketch.node("B");
    public static final NodeId C = PartitionSketch.node("C");
    public static final NodeId D = PartitionSketch.node("D");
    public static final NodeId E = PartitionSketch.node("E");
    static final long MILLIS = 1_000_000L;

    private static final long START = Long.MAX_VALUE - 2_000 * MILLIS; // The clock overflows during the test.

    final SortedMap<NodeId, Status> statuses = new TreeMap<>();
    /** The peers that automatically grant every renewal and accept all claims. */
    final SortedSet<NodeId> voting = new TreeSet<>();
    /** The peers whose port every probe finds open. */
    final SortedSet<NodeId> listening = new TreeSet<>();

    /** The record with which the store answers at once, or null if the test delivers the replies. */
    ClusterRecord stored;

    boolean isStoreDown;
    /** The confirmation that the votes of peers carry. */
    long peerConfirmedNanos;

    DowningStateMachine downing;

    private final NodeId self;
    private final SortedMap<NodeId, Long> numbers = new TreeMap<>();
    private long millis;

    DowningHarness() {
        this(A, new KeepMajority(""));
    }

    DowningHarness(NodeId self, Strategy strategy) {
        this(self, strategy, Duration.ofSeconds(1));
    }

    DowningHarness(NodeId self, Strategy strategy, Duration stableAfter) {
        this.self = self;
        this.downing = new DowningStateMachine(
                self,
                new DowningSettings(
                        strategy, stableAfter, Duration.ofSeconds(3), Duration.ofMillis(500), Duration.ofSeconds(5)),
                START,
                PlantedFaults.NONE);
    }

    /** Converts milliseconds since the start to the state machine's nanosecond clock. */
    static long at(long millis) {
        return START + millis * MILLIS;
    }

    long now() {
        return at(millis);
    }

    /**
     * Applies {@code sketch} as the cluster view. Every member of the first side reports the members of the other sides
     * as unreachable.
     */
    List<DowningOutput> look(String sketch) {
        PartitionSketch drawn = PartitionSketch.of(sketch);
        SortedSet<Accusation> accusations = new TreeSet<>();
        for (NodeId accuser : drawn.sides().get(0)) {
            drawn.seenByFirst().unreachable().forEach(accused -> accusations.add(new Accusation(accuser, accused)));
        }
        return look(drawn.census(), accusations);
    }

    List<DowningOutput> look(Census census, SortedSet<Accusation> accusations) {
        return answered(downing.onViewChanged(
                now(), new Picture(census, accusations, Collections.emptySortedSet(), statuses, Isolation.CONNECTED)));
    }

    /** Delivers a lease renewal with {@code claims} from {@code from}. */
    List<DowningOutput> asks(NodeId from, Claim... claims) {
        long number = numbers.merge(from, 1L, Long::sum);
        return answered(downing.receive(now(), from, LeaseMessages.renew(number, List.of(claims))));
    }

    /** Delivers a vote on this node's renewal with the given ordinal, which starts at 1. */
    List<DowningOutput> votes(NodeId from, long ordinal, LeaseMessage.Grant grant, RemainingLease... remainingLeases) {
        return answered(downing.receive(
                now(),
                from,
                LeaseMessages.vote(
                        LeasePolls.numberBase(self) + ordinal,
                        grant,
                        List.of(remainingLeases),
                        0,
                        List.of(),
                        peerConfirmedNanos)));
    }

    /** Delivers a cluster record update from {@code from}. */
    List<DowningOutput> told(NodeId from, ClusterRecord record) {
        return answered(downing.receive(now(), from, new LeaseMessage.RecordUpdate(record)));
    }

    List<DowningOutput> tried(NodeId node, PortStatus portStatus) {
        return answered(downing.onPortProbed(now(), node, portStatus));
    }

    List<DowningOutput> parted(NodeId node) {
        return answered(downing.onConnectionClosed(now(), node));
    }

    List<DowningOutput> quarantined(NodeId by) {
        return answered(downing.onQuarantined(now(), by));
    }

    List<DowningOutput> suspended() {
        return answered(downing.onMachineSuspended(now()));
    }

    List<DowningOutput> ended(NodeId node) {
        return answered(downing.onProcessExitReported(now(), node));
    }

    /** Replaces the state machine, as happens after a dry-run decision that downed no member. */
    void beginAnew() {
        downing = downing.createReplacement(now());
    }

    /** Advances the clock without ticking. */
    void sleep(long passed) {
        millis += passed;
    }

    /** Advances the clock, ticking every 100 ms, and returns all outputs. */
    List<DowningOutput> run(long passed) {
        List<DowningOutput> outputs = new ArrayList<>();
        for (long end = millis + passed; millis < end; ) {
            millis += 100;
            outputs.addAll(answered(downing.tick(now())));
        }
        return outputs;
    }

    private List<DowningOutput> answered(List<DowningOutput> outputs) {
        List<DowningOutput> all = new ArrayList<>(outputs);
        for (DowningOutput.Send send : only(DowningOutput.Send.class, outputs)) {
            if (voting.contains(send.to()) && send.message() instanceof LeaseMessage.Renew renewal) {
                RemainingLease[] remainingLeases = renewal.claims().stream()
                        .map(claim -> new RemainingLease(claim.node(), 0))
                        .toArray(RemainingLease[]::new);
                all.addAll(votes(
                        send.to(),
                        renewal.number() - LeasePolls.numberBase(self),
                        LeaseMessage.Grant.GRANTED,
                        remainingLeases));
            }
        }
        for (DowningOutput.ProbePort attempt : only(DowningOutput.ProbePort.class, outputs)) {
            if (listening.contains(attempt.node())) {
                all.addAll(tried(attempt.node(), PortStatus.OPEN));
            }
        }
        for (DowningOutput output : outputs) {
            if (stored != null
                    && (output instanceof DowningOutput.ReadRecord || output instanceof DowningOutput.WriteRecord)) {
                all.addAll(answered(callStore(output)));
            }
        }
        return all;
    }

    private List<DowningOutput> callStore(DowningOutput request) {
        if (isStoreDown) {
            return downing.onStoreFailure(now());
        }
        if (request instanceof DowningOutput.WriteRecord write && write.next().revision() == stored.revision() + 1) {
            stored = write.next();
        }
        return downing.onStoreReply(now(), stored);
    }

    /** Gives the node a store that contains {@code record}. */
    void attachStore(ClusterRecord record) {
        stored = record;
        answered(downing.onStoreReply(now(), record));
    }

    /** Starts a cluster that is recorded in a store, and whose members all vote and answer challenges. */
    void startRecordedCluster(String sketch) {
        SortedSet<NodeId> members = PartitionSketch.of(sketch).census().present();

        voting.addAll(members);
        look(sketch);
        attachStore(ClusterRecord.NONE.next(7, members, List.of()));
        run(4_000);
    }

    boolean mayHoldLocks() {
        return downing.mayHoldLocks(now());
    }

    boolean isEntitled() {
        return downing.hasLease(now());
    }

    NodeId self() {
        return self;
    }

    static <T extends DowningOutput> List<T> only(Class<T> kind, List<DowningOutput> outputs) {
        return outputs.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    static DowningOutput renewal(NodeId to, long ordinal, Claim... claims) {
        return new DowningOutput.Send(to, LeaseMessages.renew(LeasePolls.numberBase(A) + ordinal, List.of(claims)));
    }

    static DowningOutput vote(NodeId to, long number, LeaseMessage.Grant grant, RemainingLease... remainingLeases) {
        return new DowningOutput.Send(
                to, new LeaseMessage.Vote(number, grant, List.of(remainingLeases), 0, List.of(), 0, Standing.VOTER));
    }

    static Claim claim(NodeId node, Claim.Kind kind) {
        return new Claim(node, kind);
    }

    /** Returns the reason and the victims of each downing decision, in order. */
    static List<String> downs(List<DowningOutput> outputs) {
        return only(DowningOutput.Down.class, outputs).stream()
                .map(down -> down.decision().ground() + " "
                        + PartitionSketch.names(new TreeSet<>(down.decision().victims())))
                .toList();
    }

    public static SortedSet<Accusation> links(String... links) {
        SortedSet<Accusation> accusations = new TreeSet<>();
        Arrays.stream(links)
                .map(link -> link.split(">", 2))
                .forEach(ends ->
                        accusations.add(new Accusation(PartitionSketch.node(ends[0]), PartitionSketch.node(ends[1]))));
        return accusations;
    }
}
