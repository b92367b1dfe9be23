package dev.muster.simulation.downing;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.NodeId;
import dev.muster.membership.formation.Formation;
import dev.muster.membership.formation.FormationCodec;
import dev.muster.membership.formation.FormationCodec.Packet;
import dev.muster.membership.formation.Origin;
import dev.muster.membership.formation.Output;
import dev.muster.membership.formation.Standing;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** One run's way into a cluster: the real core of formation, and a stand-in for the group through which standings spread. */
final class Entry implements Output.Handler {
    private static final FormationCodec CODEC = new FormationCodec("simulation");
    private static final long WALL_SECONDS = 1_700_000_000;
    private static final long SILENCE_NANOS = 1_300 * World.MILLISECOND;

    private record Shown(Standing standing, long atNanos) {}

    private final World world;
    private final Node node;
    private final Founding founding;
    private final Formation core;
    private final SortedMap<NodeId, Shown> group = new TreeMap<>();
    private SortedMap<NodeId, Standing> told = new TreeMap<>();
    private SortedSet<NodeId> members = new TreeSet<>();
    private byte[] standing = new byte[0];
    private List<NodeId> joinThrough = List.of();
    private ClusterRecord known = ClusterRecord.NONE;

    Entry(World world, Node node, Founding founding) {
        this.world = world;
        this.node = node;
        this.founding = founding;
        long epochSeconds = WALL_SECONDS + world.network.nowNanos() / (1_000 * World.MILLISECOND);
        this.core = founding.maker()
                .make(
                        new Origin(world.cast.node(node.run), node.clock(), epochSeconds),
                        founding.settings(),
                        world.network.random("entry " + node.run));
    }

    /** What its actor is told from time to time, or at once. */
    void tick() {
        carryOut(core.discovered(node.clock(), founding.contacts()));
        for (int address = 0; address < world.cast.addresses; address++) {
            send(address, new Frame.Shown(node.run, ByteBuffer.wrap(standing)));
        }
        lookAtGroup();
        SortedSet<NodeId> present = new TreeSet<>();
        Bits.forEach(
                node.daemon.isMember() ? node.daemon.gossip().members() : 0, run -> present.add(world.cast.node(run)));
        if (!present.equals(members)) {
            members = present;
            carryOut(core.membersAre(node.clock(), present));
        }
        carryOut(core.mayAct(node.clock(), node.isEntitled()));
        if (!node.daemon.isMember()) {
            joinThrough.forEach(member -> node.ask(world.cast.run(member)));
        }
    }

    private void lookAtGroup() {
        long nowNanos = node.clock();
        group.values().removeIf(shown -> nowNanos - shown.atNanos() > SILENCE_NANOS);
        SortedMap<NodeId, Standing> standings = new TreeMap<>();
        group.forEach((other, shown) -> standings.put(other, shown.standing()));
        if (!standings.equals(told)) {
            told = standings;
            carryOut(core.peers(nowNanos, standings));
        }
    }

    void receive(Frame frame) {
        if (frame instanceof Frame.Shown shown) {
            NodeId from = world.cast.node(shown.from());
            group.keySet()
                    .removeIf(other -> other.contactPoint().equals(from.contactPoint()) && other.uid() < from.uid());
            Standing.parse(shown.standing().array())
                    .ifPresent(parsed -> group.put(from, new Shown(parsed, node.clock())));
        } else if (frame instanceof Frame.Founded founded) {
            Packet packet = CODEC.decode(founded.bytes().array());
            carryOut(core.receive(node.clock(), packet.from(), packet.message()));
        }
    }

    private void carryOut(List<Output> outputs) {
        for (Output output : outputs) {
            if (!node.isEnded()) {
                output.handledBy(this);
            }
        }
    }

    private void send(int address, Frame frame) {
        if (address != world.cast.addressOf(node.run)) {
            world.network.send(node.name, Cast.nameOf(address), frame);
        }
    }

    @Override
    public void send(Output.Send output) {
        byte[] bytes = CODEC.encode(new Packet(world.cast.node(node.run), output.message()));
        send(world.cast.addressOf(world.cast.run(output.to())), new Frame.Founded(ByteBuffer.wrap(bytes)));
    }

    @Override
    public void form(Output.Form output) {
        node.form();
    }

    @Override
    public void join(Output.Join output) {
        joinThrough = output.members();
    }

    @Override
    public void describe(Output.Describe output) {
        standing = output.standing().toBytes();
        if (output.standing().clusterId() != 0) {
            node.isOf(output.standing().clusterId(), known);
        }
    }

    @Override
    public void dissolve(Output.Dissolve output) {
        node.expelled();
    }

    @Override
    public void waiting(Output.Waiting output) {
        // told to people only
    }

    @Override
    public void readRecord(Output.ReadRecord output) {
        world.record.read(node, this::answered, this::unanswered);
    }

    @Override
    public void writeRecord(Output.WriteRecord output) {
        world.record.replace(node, output.next(), this::answered, this::unanswered);
    }

    private void answered(ClusterRecord present) {
        known = present;
        carryOut(core.recordIs(node.clock(), present, Collections.emptySortedSet()));
    }

    private void unanswered() {
        carryOut(core.recordFailed(node.clock(), "no answer"));
    }

    /** The cluster that it is of, confirmed or not; 0 if it is of none. */
    long clusterId() {
        return core.standing().clusterId();
    }

    @Override
    public String toString() {
        return core.standing() + " " + core.waiting();
    }
}
