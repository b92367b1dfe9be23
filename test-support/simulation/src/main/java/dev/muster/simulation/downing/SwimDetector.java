package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Message.Packet;
import dev.muster.membership.swim.Output;
import dev.muster.membership.swim.PacketCodec;
import dev.muster.membership.swim.Status;
import dev.muster.membership.swim.Swim;
import dev.muster.membership.swim.SwimSettings;
import dev.muster.simulation.Timer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What a real node has: SWIM, which watches all, and Pekko's heartbeats, by which each member watches the next ones in the ring. */
final class SwimDetector implements Detector, Output.Handler {
    private static final PacketCodec CODEC = new PacketCodec("simulation");
    private static final int WATCHED = 9;
    private static final long UNSEEN = Long.MIN_VALUE;

    private final World world;
    private final Node node;
    private final Swim swim;
    private final WatchedMembers watched;
    private final SortedMap<NodeId, Status> statuses = new TreeMap<>();
    private final long[] firstNanos;
    private long met;
    private long missing;
    private long beatNanos;
    private long version;
    private Isolation isolation = Isolation.CONNECTED;
    private @Nullable Timer timer;

    SwimDetector(World world, Node node) {
        this.world = world;
        this.node = node;
        this.watched = new WatchedMembers(node::clock);
        this.firstNanos = new long[world.cast.runs];
        Arrays.fill(firstNanos, UNSEEN);
        this.swim = new Swim(
                world.cast.node(node.run),
                world.network.nowNanos() / World.MILLISECOND + node.run,
                SwimSettings.lan(),
                world.network.random("swim " + node.run),
                node.clock());
    }

    // ---- SWIM

    @Override
    public void heard(int run, long others) {
        // SWIM asks for itself
    }

    @Override
    public long hears() {
        return 0;
    }

    @Override
    public void receive(Frame frame) {
        if (frame instanceof Frame.Probed probed) {
            Packet packet = CODEC.decode(probed.bytes().array());
            if (!node.daemon.gossip().isRemoved(world.cast.run(packet.from()))) {
                carryOut(swim.receive(node.clock(), packet));
            }
        } else if (frame instanceof Frame.Beat beat && beat.to() == node.run) {
            if (beat.isAnswer()) {
                watched.heartbeat(world.cast.node(beat.from()));
            } else {
                beat(beat.from(), true);
            }
        }
    }

    private void carryOut(List<Output> outputs) {
        outputs.forEach(output -> output.handledBy(this));
        Timer set = timer;
        if (set != null) {
            set.cancel();
        }
        long waitNanos = Math.max(World.MILLISECOND, swim.nextTickNanos() - node.clock());
        timer = world.network.after(node.name, waitNanos, () -> carryOut(swim.tick(node.clock())));
    }

    @Override
    public void send(Output.Send output) {
        ByteBuffer bytes = ByteBuffer.wrap(CODEC.encode(output.packet()));
        world.network.send(node.name, output.to().host(), new Frame.Probed(bytes));
    }

    @Override
    public void changed(Output.Changed output) {
        NodeId subject = output.after().node();
        Status status = output.after().status();
        if (status.isFinal() ? statuses.remove(subject) != null : statuses.put(subject, status) != status) {
            version++;
        }
        watched.follow(swim, output);
    }

    @Override
    public void linkChanged(Output.LinkChanged output) {
        watched.follow(output.peer(), output.link());
    }

    @Override
    public void isolationChanged(Output.IsolationChanged output) {
        isolation = output.isolation();
        version++;
        watched.follow(isolation);
    }

    @Override
    public void expelled(Output.Expelled output) {
        node.expelled();
    }

    @Override
    public SortedMap<NodeId, Status> statuses() {
        return statuses;
    }

    @Override
    public long version() {
        return version;
    }

    @Override
    public Isolation isolation() {
        return isolation;
    }

    // ---- Pekko

    @Override
    public long unavailable(long members) {
        Bits.forEach(members & ~met, run -> carryOut(swim.meet(node.clock(), world.cast.node(run))));
        Bits.forEach(met & ~members, run -> carryOut(swim.remove(node.clock(), world.cast.node(run))));
        met = members;
        long receivers = next(members) | (missing & members);
        if (node.clock() - beatNanos >= WatchedMembers.HEARTBEAT.toNanos()) {
            beatNanos = node.clock();
            Bits.forEach(receivers, this::beat);
        }
        List<NodeId> kept = new ArrayList<>();
        Bits.forEach(receivers, run -> kept.add(world.cast.node(run)));
        watched.retain(kept);
        missing = 0;
        Bits.forEach(receivers, run -> missing |= watched.isAvailable(world.cast.node(run)) ? 0 : Bits.of(run));
        return missing;
    }

    /** Whoever has not answered after a second is watched all the same. */
    private void beat(int run) {
        firstNanos[run] = firstNanos[run] == UNSEEN ? node.clock() : firstNanos[run];
        NodeId member = world.cast.node(run);
        if (!watched.isWatched(member) && node.clock() - firstNanos[run] >= 1_000 * World.MILLISECOND) {
            watched.heartbeat(member);
        }
        beat(run, false);
    }

    private void beat(int run, boolean isAnswer) {
        String there = Cast.nameOf(world.cast.addressOf(run));
        world.network.send(node.name, there, new Frame.Beat(node.run, run, isAnswer));
    }

    /** The next members after this one, by address. */
    private long next(long members) {
        long next = 0;
        for (int step = 1; step < world.cast.addresses && Long.bitCount(next) < WATCHED; step++) {
            int address = (world.cast.addressOf(node.run) + step) % world.cast.addresses;
            next |= members & world.cast.neighbours(address);
        }
        return next;
    }
}
