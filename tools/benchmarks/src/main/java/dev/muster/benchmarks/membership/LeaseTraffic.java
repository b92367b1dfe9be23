package dev.muster.benchmarks.membership;

import dev.muster.membership.NodeId;
import dev.muster.membership.downing.Accusation;
import dev.muster.membership.downing.Census;
import dev.muster.membership.downing.DowningSettings;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.downing.Picture;
import dev.muster.membership.downing.Standing;
import dev.muster.membership.downing.Voter;
import dev.muster.membership.exit.DeadMemberTracker.PortStatus;
import dev.muster.membership.nodelease.LeaseCodec;
import dev.muster.membership.nodelease.LeaseMessage;
import dev.muster.membership.nodelease.LeaseMessage.RemainingLease;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.resolver.DowningOutput;
import dev.muster.membership.resolver.DowningStateMachine;
import dev.muster.membership.rules.PlantedFaults;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Drives the production state machine of the first member of a cluster in virtual time, with the {@code lan} settings
 * and a cluster record. The other members exist only as the frames that they would send. The measured time covers
 * decoding, the state machine with its ticks, and encoding, but not the preparation of the other members' frames.
 */
final class LeaseTraffic {
    private static final DowningSettings SETTINGS = DowningSettings.lan();
    private static final int TICKS_PER_SECOND = 10;
    private static final int TICKS_PER_RENEWAL = 5;
    private static final long TICK_NANOS = Duration.ofSeconds(1).toNanos() / TICKS_PER_SECOND;
    private static final int MARGIN_DIVISOR = 20;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /** The state of the last member. */
    enum Mode {
        /** It is healthy, like all others. */
        IDLE,
        /** It is silent, and SWIM suspects it. */
        SUSPECTED,
        /** It is unreachable, and the measured member claims it. The voters never report its lease as expired. */
        CLAIMED
    }

    /** The number of messages that the member received, and the CPU time of all its work. */
    record Cost(long received, long cpuNanos) {}

    private final LeaseCodec codec = new LeaseCodec("bench");
    private final List<NodeId> members;
    private final NodeId self;
    private final SortedSet<NodeId> silent = new TreeSet<>();
    private final DowningStateMachine downing;
    private final List<byte[]> sentFrames = new ArrayList<>();
    private final List<NodeId> recipients = new ArrayList<>();
    private ClusterRecord record;
    private long ticks;

    LeaseTraffic(int size, Mode mode) {
        if (size < 3) {
            throw new IllegalArgumentException("--nodes must be at least 3, was " + size);
        }
        SortedSet<NodeId> nodes = new TreeSet<>();
        for (int index = 0; index < size; index++) {
            nodes.add(new NodeId("10.0." + index / 250 + "." + (1 + index % 250), 7355, Long.MAX_VALUE - index));
        }
        this.members = List.copyOf(nodes);
        this.self = nodes.first();
        this.record = new ClusterRecord(1, 1, nodes, List.of());
        this.downing = new DowningStateMachine(self, SETTINGS, 0, PlantedFaults.NONE);

        List<Voter> voters = new ArrayList<>();
        SortedMap<NodeId, Status> statuses = new TreeMap<>();
        SortedSet<Accusation> accusations = new TreeSet<>();
        for (NodeId node : members) {
            voters.add(Voter.of(node, Phase.UP, voters.size() + 1));
            statuses.put(node, Status.ALIVE);
        }
        if (mode != Mode.IDLE) {
            silent.add(nodes.last());
            statuses.put(nodes.last(), Status.SUSPECT);
        }
        if (mode == Mode.CLAIMED) {
            accusations.add(new Accusation(self, nodes.last()));
        }
        Picture picture = new Picture(Census.of(voters), accusations, nodes, statuses, Isolation.CONNECTED);
        perform(0, downing.onViewChanged(0, picture));
        perform(0, downing.onStoreReply(0, record));
    }

    /**
     * Runs the cluster for {@code seconds} of virtual time.
     *
     * @throws IllegalStateException if the member ends without a lease, or does anything but renew, vote, probe and confirm the record
     */
    Cost run(int seconds) {
        long received = 0;
        long cpuNanos = 0;
        for (int step = 0; step < seconds * TICKS_PER_SECOND; step++) {
            List<byte[]> frames = answerRenewals();
            addRenewalsOfOthers(frames);
            received += frames.size();

            long startCpuNanos = THREADS.getCurrentThreadCpuTime();
            long nowNanos = ticks * TICK_NANOS;
            for (byte[] frame : frames) {
                nowNanos += TICK_NANOS / (frames.size() + 1);
                if (codec.isFromThisCluster(frame)) {
                    LeaseCodec.Packet packet = codec.decode(frame);
                    perform(nowNanos, downing.receive(nowNanos, packet.from(), packet.message()));
                }
            }
            ticks++;
            perform(ticks * TICK_NANOS, downing.tick(ticks * TICK_NANOS));
            cpuNanos += THREADS.getCurrentThreadCpuTime() - startCpuNanos;
        }
        if (!downing.hasLease(ticks * TICK_NANOS)) {
            throw new IllegalStateException("The measured member has no lease after " + ticks + " ticks");
        }
        return new Cost(received, cpuNanos);
    }

    private void perform(long nowNanos, List<DowningOutput> outputs) {
        for (DowningOutput output : outputs) {
            if (output instanceof DowningOutput.Send send) {
                recipients.add(send.to());
                sentFrames.add(codec.encode(new LeaseCodec.Packet(self, send.message())));
            } else if (output instanceof DowningOutput.WriteRecord write
                    && write.next().voters().equals(record.voters())) {
                record = write.next();
                perform(nowNanos, downing.onStoreReply(nowNanos, record));
            } else if (output instanceof DowningOutput.ReadRecord) {
                perform(nowNanos, downing.onStoreReply(nowNanos, record));
            } else if (output instanceof DowningOutput.ProbePort probe) {
                perform(nowNanos, downing.onPortProbed(nowNanos, probe.node(), PortStatus.INCONCLUSIVE));
            } else if (!(output instanceof DowningOutput.LeaseExpiryChanged
                    || output instanceof DowningOutput.LeaseAcquired)) {
                throw new IllegalStateException("The measured member left its steady state: " + output);
            }
        }
    }

    /** Returns the votes on the renewals that the member has sent since the last call. */
    private List<byte[]> answerRenewals() {
        List<byte[]> votes = new ArrayList<>();
        for (int index = 0; index < sentFrames.size(); index++) {
            NodeId voter = recipients.get(index);
            if (codec.decode(sentFrames.get(index)).message() instanceof LeaseMessage.Renew renewal
                    && !silent.contains(voter)) {
                List<RemainingLease> remaining = renewal.claims().stream()
                        .map(claim -> new RemainingLease(
                                claim.node(), SETTINGS.lease().toNanos()))
                        .toList();
                LeaseMessage vote = new LeaseMessage.Vote(
                        renewal.number(),
                        LeaseMessage.Grant.GRANTED,
                        remaining,
                        record.revision(),
                        List.of(),
                        LeaseMessage.CHALLENGES_UNSUPPORTED,
                        Standing.VOTER);
                votes.add(codec.encode(new LeaseCodec.Packet(voter, vote)));
            }
        }
        sentFrames.clear();
        recipients.clear();
        return votes;
    }

    /**
     * Adds the renewals that arrive before the next tick. Each member alternates between a majority
     * plus a margin of the members after it and of those before it.
     */
    private void addRenewalsOfOthers(List<byte[]> frames) {
        int size = members.size();
        long number = 1 + ticks / TICKS_PER_RENEWAL;
        for (int index = 1 + (int) (ticks % TICKS_PER_RENEWAL); index < size; index += TICKS_PER_RENEWAL) {
            int distance = (number + index) % 2 == 0 ? size - index : index;
            boolean isRecipient = distance <= size / 2 + size / MARGIN_DIVISOR + 1;
            if (isRecipient && !silent.contains(members.get(index))) {
                LeaseMessage renewal = new LeaseMessage.Renew(number, List.of(), record.revision(), Standing.VOTER);
                frames.add(codec.encode(new LeaseCodec.Packet(members.get(index), renewal)));
            }
        }
    }
}
