package dev.muster.simulation.downing;

import dev.muster.membership.ClusterRecord;
import dev.muster.membership.downing.Phase;
import dev.muster.membership.lease.Deaths.Port;
import dev.muster.membership.lease.Downing;
import dev.muster.membership.lease.DowningCodec;
import dev.muster.membership.lease.Output;
import dev.muster.simulation.downing.Frame.Notice;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** One run: the real core of downing, and stand-ins for what it stands between. Does what the actors do in a real node. */
final class Node implements SimulatedShell {
    private static final DowningCodec CODEC = new DowningCodec("simulation");
    private static final int GOSSIPS = 3;

    final int run;
    final String name;
    final Daemon daemon;
    private final Downing core;
    private final World world;
    private final Detector detector;
    private final Region region;
    private final @Nullable Entry entry;
    private final SplittableRandom random;
    private final double clockRate;
    private long sent;
    private final long[] received;
    private Gossip shown;
    private long cleared;
    private long othersUntilNanos;
    private long exitNanos;
    private long detected;
    private long clusterId;
    private boolean isEnded;

    Node(World world, int run) {
        this.world = world;
        this.run = run;
        this.name = Cast.nameOf(world.cast.addressOf(run));
        this.random = world.network.random("run " + run);
        this.clockRate = 1 + world.plan.drift() * (2 * random.nextDouble() - 1);
        this.daemon = new Daemon(world.cast, run, world.plan.weaklyUpTicks());
        this.core = new Downing(world.cast.node(run), world.plan.settings(), clock(), world.off);
        this.detector = world.detectorOf(this);
        this.region = new Region(world.shards, run, (notice, to) -> tell(to, notice));
        this.received = new long[world.cast.runs];
        this.shown = daemon.gossip();
        this.othersUntilNanos = clock();
        this.entry = world.founding == null ? null : new Entry(world, this, world.founding);
    }

    /** This run's own clock, which is not as fast as others. */
    long clock() {
        return (long) (world.network.nowNanos() * clockRate);
    }

    void begin() {
        world.network.start(name, (from, frame) -> receive(frame));
        world.network.every(name, world.plan.tickNanos(), now -> tick());
    }

    /** Nothing of it acts any more. */
    void end() {
        isEnded = true;
        region.end();
    }

    boolean isEnded() {
        return isEnded;
    }

    boolean isEntitled() {
        return !isEnded && core.isEntitled(clock());
    }

    long hosted() {
        return isEnded ? 0 : region.hosted();
    }

    // ---- what happens to it

    private void tick() {
        if (daemon.isMember()) {
            carryOut(core.tick(clock()));
            lead();
        } else if (entry == null) {
            if (world.mayForm(this)) {
                form();
            } else {
                tellAnybody(new Notice.Join());
            }
        }
        if (entry != null && !isEnded) {
            entry.tick();
        }
        if (!isEnded) {
            tellAnybody(new Notice.Alive(detector.hears()));
            world.acts(this);
        }
    }

    /** The cluster that it is of; 0 where formation is not simulated, or if it is of none. */
    long clusterId() {
        return clusterId;
    }

    /** It is of that cluster: from now on downing has the record kept, if there is a store. */
    void isOf(long cluster, ClusterRecord known) {
        boolean isNews = clusterId == 0;
        clusterId = cluster;
        if (isNews && world.founding != null && world.founding.hasStore()) {
            if (known.clusterId() == cluster) {
                recorded(known);
            } else {
                consult(new Output.Consult());
            }
        }
    }

    void form() {
        daemon.form();
        look();
    }

    /** Asks a member to let it join. */
    void ask(int member) {
        tell(member, new Notice.Join());
    }

    private void lead() {
        cleared &= daemon.gossip().members();
        daemon.reap(detector.unavailable(daemon.gossip().members()) | cleared);
        look();
        detect();
        daemon.act();
        look();
        if (daemon.isExiting()) {
            exit();
        } else if (region.isCoordinator(daemon.gossip()) && world.isHeeded(this)) {
            region.coordinate(daemon.gossip(), clock() - othersUntilNanos >= 0);
        }
        if (daemon.isOver()) {
            world.ended(this);
            return;
        }
        int fanout = daemon.isConverged() ? 1 : GOSSIPS;
        for (int each = 0; each < fanout; each++) {
            gossip();
        }
    }

    private void exit() {
        exitNanos = exitNanos == 0 ? clock() + world.plan.mostExitNanos() : exitNanos;
        if (!daemon.isOver() && (region.hosted() == 0 || clock() - exitNanos >= 0)) {
            Bits.forEach(daemon.exited(), leader -> tell(leader, new Notice.Left()));
        }
    }

    private void gossip() {
        long peers = daemon.peers();
        if (peers != 0) {
            for (int skipped = random.nextInt(Long.bitCount(peers)); skipped > 0; skipped--) {
                peers &= peers - 1;
            }
            tell(Long.numberOfTrailingZeros(peers), news());
        }
    }

    private Notice news() {
        return new Notice.News(daemon.gossip());
    }

    /** A connection to where {@code other} listens has ended, if this node held one. */
    void parted(int other) {
        if (core.companions().contains(world.cast.node(other))) {
            carryOut(core.parted(clock(), world.cast.node(other)));
        }
    }

    void leave() {
        daemon.leave(run);
        look();
    }

    /** The others hold it for gone. */
    void expelled() {
        if (daemon.isMember()) {
            daemon.down(run);
            look();
        } else {
            world.ended(this);
        }
    }

    private void receive(Frame frame) {
        if (frame instanceof Frame.Spoken spoken) {
            DowningCodec.Packet packet = CODEC.decode(spoken.bytes().array());
            detector.heard(world.cast.run(packet.from()), 0);
            carryOut(core.receive(clock(), packet.from(), packet.message()));
        } else if (frame instanceof Frame.Told told) {
            if (told.to() == run && told.number() > received[told.from()]) {
                received[told.from()] = told.number();
                receive(told.from(), told.notice());
            }
        } else if (entry != null && (frame instanceof Frame.Founded || frame instanceof Frame.Shown)) {
            entry.receive(frame);
        } else {
            detector.receive(frame);
        }
        if (!isEnded) {
            world.check(this);
        }
    }

    private void receive(int from, Notice notice) {
        if (notice instanceof Notice.Quarantined) {
            if (daemon.isMember()) {
                carryOut(core.quarantined(clock(), world.cast.node(from)));
            } else {
                world.ended(this);
            }
        } else if (daemon.gossip().isRemoved(from)) {
            tell(from, new Notice.Quarantined());
        } else {
            detector.heard(from, notice instanceof Notice.Alive alive ? alive.heard() : 0);
            follow(from, notice);
        }
    }

    private void follow(int from, Notice notice) {
        if (notice instanceof Notice.News news) {
            if (daemon.receive(from, news.gossip())) {
                tell(from, news());
            }
            look();
        } else if (notice instanceof Notice.Join) {
            if (daemon.join(from)) {
                tell(from, new Notice.Welcome(daemon.gossip()));
            }
            look();
        } else if (notice instanceof Notice.Welcome welcome) {
            daemon.welcome(welcome.gossip());
            look();
        } else if (notice instanceof Notice.Left) {
            daemon.exitingConfirmed(from);
        } else if (notice instanceof Notice.Host order) {
            if (daemon.isMember()) {
                region.host(order);
            }
        } else if (notice instanceof Notice.HandOff order) {
            region.handOff(from, order);
        } else if (notice instanceof Notice.Stopped stopped) {
            region.stopped(from, stopped, daemon.gossip());
        } else if (!(notice instanceof Notice.Alive)) {
            throw new AssertionError("unhandled " + notice);
        }
    }

    /** Shows the core what has changed. */
    private void look() {
        Gossip next = daemon.gossip();
        if (!isEnded && daemon.isMember() && !next.looksLike(shown)) {
            world.removed(this, shown.members() & ~next.members());
            shown = next;
            carryOut(core.look(clock(), ClusterViews.of(world.cast, next, detector.statuses(), detector.isolation())));
        }
    }

    /** Shows the core that the detector has changed its mind. */
    private void detect() {
        if (detector.version() != detected) {
            detected = detector.version();
            carryOut(core.look(clock(), ClusterViews.of(world.cast, shown, detector.statuses(), detector.isolation())));
        }
    }

    // ---- what it does

    private void tell(int to, Notice notice) {
        if (daemon.gossip().isRemoved(to) && !(notice instanceof Notice.Quarantined)) {
            return;
        }
        sent++;
        world.network.send(name, Cast.nameOf(world.cast.addressOf(to)), new Frame.Told(run, to, sent, notice));
    }

    /** Tells whoever listens at some address now: what was sent to a process never reaches the next one there. */
    private void tellAnybody(Notice notice) {
        world.listening(random.nextInt(world.cast.addresses)).ifPresent(there -> tell(there.run, notice));
    }

    private void carryOut(List<Output> outputs) {
        for (Output output : outputs) {
            if (!isEnded) {
                output.handledBy(this);
            }
        }
    }

    @Override
    public void send(Output.Send output) {
        byte[] bytes = CODEC.encode(new DowningCodec.Packet(world.cast.node(run), output.message()));
        world.network.send(name, output.to().host(), new Frame.Spoken(ByteBuffer.wrap(bytes)));
    }

    @Override
    public void tryPort(Output.Try output) {
        Port port = world.knock(this, world.cast.run(output.node()));
        long waitNanos = port == Port.SILENT ? world.plan.tickNanos() : World.MILLISECOND;
        world.network.after(name, waitNanos, () -> carryOut(core.tried(clock(), output.node(), port)));
    }

    @Override
    public void unfenced(Output.Unfenced output) {
        world.marks.hit("unfenced");
        othersUntilNanos = Math.max(othersUntilNanos, output.untilNanos());
    }

    @Override
    public void cleared(Output.Cleared output) {
        int victim = world.cast.run(output.node());
        cleared |= Bits.of(victim);
        world.cleared(this, victim);
    }

    @Override
    public void down(Output.Down output) {
        world.decided(this, output.decision());
        output.decision().victims().forEach(victim -> daemon.down(world.cast.run(victim)));
        look();
    }

    @Override
    public void consult(Output.Consult output) {
        world.record.read(this, this::recorded, () -> carryOut(core.unrecorded(clock())));
    }

    @Override
    public void write(Output.Write output) {
        ClusterRecord next = output.next();
        world.record.replace(
                this,
                new ClusterRecord(next.revision(), clusterId, next.voters(), next.out()),
                this::recorded,
                () -> carryOut(core.unrecorded(clock())));
    }

    private void recorded(ClusterRecord present) {
        carryOut(core.recorded(clock(), present));
    }

    @Override
    public String toString() {
        return "\n    " + run + (isEnded ? " ended" : isEntitled() ? " leased" : "") + " hosts "
                + Long.toBinaryString(hosted()) + ": " + daemon.gossip()
                + (Bits.has(daemon.gossip().in(Phase.UP), run) ? "" : " not up")
                + (entry == null ? "" : " " + entry);
    }
}
