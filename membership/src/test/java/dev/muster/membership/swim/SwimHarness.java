package dev.muster.membership.swim;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.MemberState.SuspectingNodes;
import dev.muster.membership.swim.SwimMessage.Packet;
import dev.muster.membership.swim.SwimMessage.RecipientStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Drives one {@link Swim} instance. Its peers exist only as node IDs; tests deliver packets on their behalf and inspect
 * the outputs. Peer {@code n} has uid {@code n} and start time {@code 1000 + n}. The node under test has the number
 * {@link #OWN}.
 */
final class SwimHarness {
    static final int OWN = 1;
    static final NodeId SELF = node(OWN);
    static final long BIRTH_MILLIS = 1_000;
    static final long SECOND = 1_000_000_000L;
    static final long MILLISECOND = 1_000_000L;

    final Swim swim;
    /** The peers that immediately answer pings and indirect pings during {@link #run}. */
    final TreeSet<Integer> answering = new TreeSet<>();
    /** All outputs since the last {@link #forget}. */
    final List<SwimOutput> outputs = new ArrayList<>();

    long nowNanos;

    SwimHarness() {
        this(SwimSettings.lan());
    }

    SwimHarness(SwimSettings settings) {
        this(settings, EnumSet.allOf(SwimRule.class), 1, 0);
    }

    SwimHarness(SwimSettings settings, EnumSet<SwimRule> rules, long seed, long startNanos) {
        nowNanos = startNanos;
        swim = Swim.withRules(rules, alive(OWN), settings, new SplittableRandom(seed), startNanos);
    }

    static NodeId node(int number) {
        return new NodeId("node-" + number, 7_000, number);
    }

    /** Returns a node with the address of peer {@code number} and the given uid. */
    static NodeId run(int number, long uid) {
        return new NodeId("node-" + number, 7_000, uid);
    }

    static MemberState alive(int number) {
        return MemberState.alive(node(number), BIRTH_MILLIS + number);
    }

    static MemberState alive(int number, long incarnation) {
        return alive(number).aliveAt(incarnation);
    }

    static MemberState suspect(int number, long incarnation, long... suspecting) {
        return alive(number, incarnation).suspectedBy(SuspectingNodes.of(suspecting));
    }

    static MemberState unreachable(int number, long incarnation, long... suspecting) {
        return suspect(number, incarnation, suspecting).asUnreachable();
    }

    /** Adds the peers as alive members and discards the resulting outputs. */
    SwimHarness knowing(int... peers) {
        MemberState[] facts = Arrays.stream(peers).mapToObj(SwimHarness::alive).toArray(MemberState[]::new);
        for (int next = 0; next < facts.length; next += PacketCodec.MAX_STATES_PER_LIST) {
            int end = Math.min(facts.length, next + PacketCodec.MAX_STATES_PER_LIST);
            receive(peers[0], new SwimMessage.Gossip(), Arrays.copyOfRange(facts, next, end));
        }
        forget();
        return this;
    }

    /** Like {@link #knowing}, but the peers also answer pings. */
    SwimHarness among(int... peers) {
        Arrays.stream(peers).forEach(answering::add);
        return knowing(peers);
    }

    List<SwimOutput> receive(int from, SwimMessage message, MemberState... gossip) {
        return receive(node(from), 0, message, gossip);
    }

    List<SwimOutput> receive(NodeId from, long incarnation, SwimMessage message, MemberState... gossip) {
        return keep(swim.receive(nowNanos, new Packet(from, incarnation, message, List.of(gossip))));
    }

    /** Delivers a gossip packet from peer {@code from}. */
    List<SwimOutput> hear(int from, MemberState... gossip) {
        return receive(from, new SwimMessage.Gossip(), gossip);
    }

    List<SwimOutput> keep(List<SwimOutput> more) {
        outputs.addAll(more);
        return more;
    }

    void forget() {
        outputs.clear();
    }

    /** Advances the clock by {@code duration} and ticks once at the end. Peers answer as in {@link #run}. */
    List<SwimOutput> after(Duration duration) {
        int before = outputs.size();
        nowNanos += duration.toNanos();
        answer(keep(swim.tick(nowNanos)));
        return outputs.subList(before, outputs.size());
    }

    /**
     * Advances the clock by {@code duration}, ticking whenever a tick is due, and returns the new outputs. The peers in
     * {@link #answering} respond to pings.
     */
    List<SwimOutput> run(Duration duration) {
        int before = outputs.size();
        long endNanos = nowNanos + duration.toNanos();
        while (swim.nextTickNanos() - endNanos <= 0) {
            nowNanos = later(nowNanos, swim.nextTickNanos());
            answer(keep(swim.tick(nowNanos)));
        }
        nowNanos = endNanos;
        return outputs.subList(before, outputs.size());
    }

    private void answer(List<SwimOutput> asked) {
        for (SwimOutput.Send send : sends(asked)) {
            SwimMessage message = send.packet().message();
            if (!isAnswering(send.to())) {
                continue;
            }
            if (message instanceof SwimMessage.Ping ping) {
                answer(keep(swim.receive(nowNanos, from(send.to(), ack(ping.sequence(), ping.target())))));
            } else if (message instanceof SwimMessage.IndirectPing ping) {
                SwimMessage answer = isAnswering(ping.target())
                        ? ack(ping.sequence(), ping.target())
                        : new SwimMessage.Nack(ping.sequence());
                answer(keep(swim.receive(nowNanos, from(send.to(), answer))));
            }
        }
    }

    private static long later(long one, long other) {
        return one - other >= 0 ? one : other;
    }

    private boolean isAnswering(NodeId target) {
        return answering.contains((int) target.uid())
                && node((int) target.uid()).equals(target);
    }

    private Packet from(NodeId sender, SwimMessage message) {
        return new Packet(
                sender, swim.find(sender).map(MemberState::incarnation).orElse(0L), message, List.of());
    }

    /** Returns an ack that reports this node as alive and carries a matching digest. */
    SwimMessage.Ack ack(long sequence, NodeId subject) {
        return new SwimMessage.Ack(
                sequence, subject, Optional.of(new RecipientStatus(Status.ALIVE, swim.incarnation())), swim.digest());
    }

    /** Ticks until this node sends its next ping, and returns that ping. No peer answers. */
    SwimOutput.Send nextProbe() {
        for (int ticks = 0; ticks < 1_000; ticks++) {
            nowNanos = later(nowNanos, swim.nextTickNanos());
            for (SwimOutput.Send send : sends(keep(swim.tick(nowNanos)))) {
                if (send.packet().message() instanceof SwimMessage.Ping) {
                    return send;
                }
            }
        }
        throw new AssertionError("no probe in 1000 ticks");
    }

    MemberState belief(int number) {
        return swim.find(node(number)).orElseThrow(() -> new AssertionError("unknown: " + node(number)));
    }

    static List<SwimOutput.Send> sends(List<SwimOutput> outputs) {
        return only(SwimOutput.Send.class, outputs);
    }

    static List<SwimOutput.MemberChanged> changes(List<SwimOutput> outputs) {
        return only(SwimOutput.MemberChanged.class, outputs);
    }

    static <T extends SwimOutput> List<T> only(Class<T> kind, List<SwimOutput> outputs) {
        return outputs.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    /** Returns the packets in {@code outputs} whose message has the type {@code kind}. */
    static List<SwimOutput.Send> sends(Class<? extends SwimMessage> kind, List<SwimOutput> outputs) {
        return sends(outputs).stream()
                .filter(send -> kind.isInstance(send.packet().message()))
                .toList();
    }

    /** Returns the sorted recipients of the messages of type {@code kind}. */
    static List<NodeId> addressees(Class<? extends SwimMessage> kind, List<SwimOutput> outputs) {
        return sends(kind, outputs).stream().map(SwimOutput.Send::to).sorted().toList();
    }

    static <T extends SwimMessage> T message(Class<T> kind, SwimOutput.Send send) {
        return kind.cast(send.packet().message());
    }
}
