package dev.muster.simulation.downing;

import dev.muster.membership.NodeId;
import dev.muster.membership.swim.Isolation;
import dev.muster.membership.swim.Status;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * A cheap stand-in for SWIM: a run is alive if it was heard lately, here or by somebody who was, and of each address only the newest
 * run is known.
 */
final class Silence implements Detector {
    private static final long NEVER = Long.MIN_VALUE / 2;

    private final Cast cast;
    private final int self;
    private final long mostNanos;
    private final LongSupplier clock;
    private final long[] heardNanos;
    private final long[] toldNanos;

    /** Doubts who was silent for {@code mostNanos}, counted from when it became a member if nothing was heard of it. */
    Silence(Cast cast, int self, long mostNanos, LongSupplier clock) {
        this.cast = cast;
        this.self = self;
        this.mostNanos = mostNanos;
        this.clock = clock;
        this.heardNanos = new long[cast.runs];
        this.toldNanos = new long[cast.runs];
        Arrays.fill(heardNanos, NEVER);
        Arrays.fill(toldNanos, NEVER);
    }

    @Override
    public void heard(int run, long others) {
        long nowNanos = clock.getAsLong();
        heardNanos[run] = nowNanos;
        Bits.forEach(others, other -> toldNanos[other] = nowNanos);
    }

    @Override
    public void receive(Frame frame) {
        throw new AssertionError("nobody sends " + frame);
    }

    @Override
    public long hears() {
        return recent(heardNanos);
    }

    private long recent(long[] lastNanos) {
        long nowNanos = clock.getAsLong();
        long recent = Bits.of(self);
        for (int run = 0; run < cast.runs; run++) {
            recent |= nowNanos - lastNanos[run] < mostNanos ? Bits.of(run) : 0;
        }
        return recent;
    }

    @Override
    public long unavailable(long members) {
        for (int run = 0; run < cast.runs; run++) {
            boolean isNew = Bits.has(members, run) && heardNanos[run] == NEVER;
            heardNanos[run] = isNew ? clock.getAsLong() : heardNanos[run];
        }
        return members & ~hears();
    }

    @Override
    public SortedMap<NodeId, Status> statuses() {
        SortedMap<NodeId, Status> statuses = new TreeMap<>();
        long alive = hears() | recent(toldNanos);
        for (int address = 0; address < cast.addresses; address++) {
            int newest = newestAt(address);
            if (newest >= 0) {
                statuses.put(cast.node(newest), Bits.has(alive, newest) ? Status.ALIVE : Status.UNREACHABLE);
            }
        }
        return statuses;
    }

    @Override
    public long version() {
        long known = 0;
        for (int run = 0; run < cast.runs; run++) {
            known |= heardNanos[run] != NEVER || toldNanos[run] != NEVER ? Bits.of(run) : 0;
        }
        return 31 * known + (hears() | recent(toldNanos));
    }

    private int newestAt(int address) {
        int newest = -1;
        for (int run = address; run < cast.runs; run += cast.addresses) {
            newest = run == self || heardNanos[run] != NEVER || toldNanos[run] != NEVER ? run : newest;
        }
        return newest;
    }

    @Override
    public Isolation isolation() {
        return hears() == Bits.of(self) ? Isolation.ISOLATED : Isolation.CONNECTED;
    }
}
