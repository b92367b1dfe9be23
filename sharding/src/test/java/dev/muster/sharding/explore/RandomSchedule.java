package dev.muster.sharding.explore;

import dev.muster.sharding.explore.ModelThread.Phase;
import dev.muster.sharding.explore.Step.Kind;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * A random schedule of a large world in virtual time, reproducible from its seed. Any enabled step may run next, some
 * threads and channels stall for a while, entities are passivated, the shard is handed off, and nodes restart one after
 * another.
 */
final class RandomSchedule {
    private static final int STEP_NANOS_AT_MOST = 400_000;
    private static final int STALL_STEPS_AT_MOST = 2_000;
    private static final int STEPS_BETWEEN_RESTARTS = 3_000;
    private static final int NOBODY = -1;
    private static final int WINDOW = 20;

    /** The probability of each optional step, in 100,000. */
    private static final Map<Kind, Integer> CHANCES = Map.of(
            Kind.PASSIVATE, 2_000, Kind.PREPARE, 100, Kind.SURRENDER, 20, Kind.TICK, 300, Kind.HAND_BACK, 20_000);

    private final DataPlaneModel world;
    private final Random random;
    private final Map<Step, Long> stalls = new HashMap<>();
    private long steps;
    private long nowNanos;
    private int restarts;
    private int leaving = NOBODY;

    RandomSchedule(Scenario scenario, Fault fault, long seed) {
        world = new DataPlaneModel(scenario, fault);
        random = new Random(seed);
        world.chance = random;
    }

    /** Statistics of a run that violated no invariant. */
    record Tally(long steps, long messages, int starts, int ownerships, int restarts) {}

    Tally run(Duration span) {
        while (nowNanos < span.toNanos()) {
            step(true);
        }
        while (step(false)) {
            world.forcedRetries = Math.min(world.forcedRetries, 6);
        }
        world.checkEnd();
        long messages = 0;
        for (int[] handled : world.handled) {
            for (int count : handled) {
                messages += count;
            }
        }
        return new Tally(steps, messages, world.runs, world.epochs, restarts);
    }

    private boolean step(boolean sends) {
        steps++;
        nowNanos += random.nextInt(STEP_NANOS_AT_MOST);
        List<Step> steps = EnabledSteps.of(world).stream()
                .filter(step -> !begins(step) || (sends && mayBegin(step.a())))
                .filter(step -> !step.isOptional() || happens(step, sends))
                .toList();
        List<Step> free = steps.stream().filter(step -> !isStalled(step)).toList();
        List<Step> choices = free.isEmpty() ? steps : free;
        if (choices.isEmpty()) {
            return sends;
        }
        Step next = choices.get(random.nextInt(choices.size()));
        StepRunner.run(world, next);
        if (next.kind() != Kind.TICK) {
            world.forcedRetries = 0;
        }
        if (random.nextInt(100) == 0) {
            stalls.put(next, this.steps + random.nextInt(STALL_STEPS_AT_MOST));
        }
        restart();
        return true;
    }

    /**
     * Limits each sender to a window, as stream credit does. Otherwise the streams would fill up and no hand-off would
     * complete in time.
     */
    private boolean mayBegin(int sender) {
        int outstanding = Arrays.stream(world.begun[sender]).sum()
                - Arrays.stream(world.handled[sender]).sum();
        return world.agents.get(sender).node != leaving && outstanding < WINDOW;
    }

    private boolean begins(Step step) {
        return step.kind() == Kind.SEND && world.agents.get(step.a()).phase == Phase.OUTSIDE;
    }

    private boolean happens(Step step, boolean sends) {
        boolean needed = step.kind() == Kind.TICK && (step.b() == 1 || !sends);
        boolean urgent = step.kind() == Kind.PREPARE && step.a() == leaving;
        int chance = CHANCES.getOrDefault(step.kind(), 0) * (urgent ? 100 : 1);
        return needed || (sends && random.nextInt(100_000) < chance);
    }

    private boolean isStalled(Step step) {
        Long until = stalls.get(step);
        if (until != null && until <= steps) {
            stalls.remove(step);
            return false;
        }
        return until != null;
    }

    /**
     * Advances the rolling restart. The leaving node starts no new messages, and restarts once it has nothing in
     * flight.
     */
    private void restart() {
        if (leaving == NOBODY) {
            leaving = random.nextInt(STEPS_BETWEEN_RESTARTS) == 0 ? random.nextInt(world.hosts.size()) : NOBODY;
        } else if (hasNothingUnderWay(world.hosts.get(leaving))) {
            restarts++;
            StepRunner.restart(world, world.hosts.get(leaving));
            leaving = NOBODY;
        }
    }

    private boolean hasNothingUnderWay(ModelNode host) {
        boolean quiet = host.index != world.home
                && host.ownership == null
                && host.held.size() == 0
                && host.draining == null
                && host.region.isEmpty()
                && host.shard.isEmpty()
                && host.told.stream().allMatch(List::isEmpty)
                && world.agents.stream().noneMatch(agent -> agent.node == host.index && agent.phase != Phase.OUTSIDE)
                && world.graces.stream().noneMatch(grace -> grace.node() == host.index);
        return quiet
                && world.hosts.stream()
                        .allMatch(other -> other.draining == null
                                && other.streams.get(host.index).isEmpty()
                                && host.streams.get(other.index).isEmpty()
                                && other.told.get(host.index).isEmpty()
                                && world.agents.get(world.streamEnd(host.index, other.index)).phase == Phase.OUTSIDE);
    }
}
