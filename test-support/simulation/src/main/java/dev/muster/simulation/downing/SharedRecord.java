package dev.muster.simulation.downing;

import dev.muster.membership.ClusterRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * The store that all nodes share, wherever the network is cut: one record, replaced only by who knows it. Some questions are dealt with only
 * after whoever asked has given up, some answers are lost, and now and then some nodes or all do not reach it.
 */
final class SharedRecord {
    private static final long PATIENCE_NANOS = 2_000 * World.MILLISECOND;
    private static final long MOST_DELAY_NANOS = 20 * World.MILLISECOND;
    private static final long MOST_LATENESS_NANOS = 6_000 * World.MILLISECOND;
    private static final int MOST_OUTAGES = 3;

    private final World world;
    private final SplittableRandom random;
    private final List<Outage> outages = new ArrayList<>();
    private ClusterRecord present = ClusterRecord.NONE;

    /** Nobody at these addresses reaches the store in that time. */
    private record Outage(long fromNanos, long untilNanos, long addresses) {}

    SharedRecord(World world) {
        this.world = world;
        this.random = world.network.random("store");
        long chaosNanos = world.plan.chaosNanos();
        for (int count = random.nextInt(MOST_OUTAGES + 1); count > 0; count--) {
            long fromNanos = random.nextLong(chaosNanos);
            long addresses = random.nextBoolean() ? -1 : random.nextLong();
            outages.add(new Outage(fromNanos, fromNanos + random.nextLong(1 + chaosNanos - fromNanos), addresses));
        }
    }

    /** Tells {@code answer} the present record, or calls {@code silence}. */
    void read(Node by, Consumer<ClusterRecord> answer, Runnable silence) {
        ask(by, record -> record, answer, silence);
    }

    /** Replaces the record by {@code next} if that follows on it. */
    void replace(Node by, ClusterRecord next, Consumer<ClusterRecord> answer, Runnable silence) {
        ask(by, record -> record.revision() == next.revision() - 1 ? next : record, answer, silence);
    }

    private void ask(Node by, UnaryOperator<ClusterRecord> change, Consumer<ClusterRecord> answer, Runnable silence) {
        int chance = random.nextInt(100);
        long workNanos = 1 + random.nextLong(chance < 3 ? MOST_LATENESS_NANOS : MOST_DELAY_NANOS);
        long backNanos = 1 + random.nextLong(MOST_DELAY_NANOS);
        boolean isReached = isReached(by);
        boolean isAnswered = isReached && chance < 95 && workNanos + backNanos < PATIENCE_NANOS;
        long askedNanos = world.network.nowNanos();
        if (isReached) {
            world.network.at(askedNanos + workNanos, () -> {
                present = change.apply(present);
                ClusterRecord found = present;
                if (isAnswered && !by.isEnded()) {
                    world.network.after(by.name, backNanos, () -> answer.accept(found));
                }
            });
        }
        if (!isAnswered) {
            world.network.after(by.name, PATIENCE_NANOS, silence);
        }
    }

    private boolean isReached(Node by) {
        long nowNanos = world.network.nowNanos();
        int address = world.cast.addressOf(by.run);
        return outages.stream()
                .noneMatch(outage -> Bits.has(outage.addresses(), address)
                        && nowNanos >= outage.fromNanos()
                        && nowNanos < outage.untilNanos());
    }

    @Override
    public String toString() {
        return present.toString();
    }
}
