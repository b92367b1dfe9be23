package dev.muster.sharding.ledger;

import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.schema.ComponentHistory;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.entityapi.schema.Waiver;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.testkit.simulation.RoutedCluster;
import dev.muster.sharding.testkit.simulation.RoutedNode;
import dev.muster.sharding.testkit.simulation.SimulatedStore;
import dev.muster.sharding.testkit.simulation.VirtualScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One run: a few operations on a cluster under load, each of which may meet an outage or another disturbance. The steps
 * are chained through timers, so that they continue while a handler blocks.
 */
final class Deployment {
    private static final Duration MAX_TIME = Duration.ofMinutes(15);
    private static final Duration MAX_SETTLING_TIME = Duration.ofMinutes(3);
    private static final int BEYOND_BUDGET_MILLIS = 60_000;
    private static final Duration LOOP_WRITE_TIME = Duration.ofMillis(50);
    /** After a rollback, the operator gives up the new event, as with {@code muster ctl unread}. */
    private static final Waiver NEW_EVENT_WAIVER =
            new Waiver(UnreadComponent.ofEvent("BookedNew").name(), Waiver.ANY, Waiver.ANY);

    private final Ledger ledger;
    private final Workload workload;
    private final LedgerRelease oldRelease;
    private final LedgerRelease newRelease;
    private final RoutedCluster cluster;
    private final RandomGenerator random;
    private LedgerRelease release;
    /** A member that hosts nothing, and keeps sending even while all hosts are stopped. */
    private @Nullable RoutedNode callerNode;

    private boolean hasRolledOut;
    private boolean isRollingOut;
    private boolean isStoreDisturbed;
    private boolean isDone;

    private Deployment(long seed, Workload.Profile profile, Ledger ledger) {
        this.ledger = ledger;
        this.workload = new Workload(ledger, profile);
        this.random = new SplittableRandom(seed).split();
        EntitySettings sessions = random.nextInt(4) == 0
                ? EntitySettings.defaults().withPassivateAfter(Duration.ofSeconds(1))
                : EntitySettings.defaults();
        EntitySettings accounts = random.nextInt(4) == 0 ? sessions.withGroupCommit() : sessions;
        this.oldRelease = new LedgerRelease(workload, false, accounts, sessions);
        this.newRelease = new LedgerRelease(workload, true, accounts, sessions);
        this.release = oldRelease;
        this.cluster = new RoutedCluster(release, seed, ledger);
        if (profile == Workload.Profile.FULL && accounts.groupCommit()) {
            ledger.setGroupListener(this::failGroupSometimes);
        }
    }

    /** Runs a seed, adds its rare paths to the counts, and returns its violations. */
    static List<String> run(
            long seed, Workload.Profile profile, Map<RarePath, Long> counts, @Nullable Consumer<String> log) {
        Ledger ledger = new Ledger(counts, log);
        Deployment deployment = new Deployment(seed, profile, ledger);
        try (RoutedCluster cluster = deployment.cluster) {
            long handedBackBefore = cluster.counters().handedBackRequests.sum();
            deployment.runAndCheck();
            counts.merge(
                    RarePath.HANDED_BACK_REQUEST,
                    cluster.counters().handedBackRequests.sum() - handedBackBefore,
                    Long::sum);
        } catch (AssertionError | RuntimeException failure) {
            throw new AssertionError("Seed " + seed + " failed after " + ledger.violations(), failure);
        }
        return ledger.violations();
    }

    private void runAndCheck() {
        VirtualScheduler scheduler = cluster.simulation().scheduler();
        ledger.start(cluster);
        workload.start(cluster);
        join(random.nextInt(1, 5), () -> operate(random.nextInt(1, 3)));
        if (random.nextInt(5) == 0) {
            callerNode = cluster.join(release, type -> false);
        }
        if (!scheduler.runUntil(() -> isDone && !isStoreDisturbed, MAX_TIME.toNanos())) {
            ledger.violations().add("An operation never ended: " + staying());
        }
        workload.stop();
        staying().forEach(node -> node.startShards(LedgerRelease.ACCOUNT));
        Oracle oracle = new Oracle(ledger, cluster.nodes());
        long endNanos = ledger.now() + MAX_SETTLING_TIME.toNanos();
        boolean isSettled = false;
        while (!isSettled && ledger.now() < endNanos) {
            int runsBefore = ledger.runs().size(); // The asks of a node that has left are not open, but may still run.
            scheduler.advance(Duration.ofSeconds(1));
            isSettled = ledger.runs().size() == runsBefore
                    && ledger.entries().stream().noneMatch(oracle::isOpen);
        }
        oracle.check();
        new RunOracle(ledger).check();
    }

    private void operate(int remaining) {
        if (remaining == 0) {
            isDone = true;
            return;
        }
        Runnable next = () -> cluster.afterMillis(random.nextInt(600), () -> operate(remaining - 1));
        for (int left = random.nextInt(3); left > 0; left--) {
            cluster.afterMillis(random.nextInt(1200), this::disturb);
        }
        cluster.afterMillis(random.nextInt(200, 1000), () -> startOperation(next));
    }

    private void startOperation(Runnable next) {
        List<RoutedNode> nodes = new ArrayList<>(staying());
        Collections.shuffle(nodes, new Random(random.nextLong()));
        int choice = random.nextInt(20);
        if (choice < 4) {
            stopAll(nodes, next);
        } else if (choice < 7 && !hasRolledOut) {
            rollOut(nodes, next);
        } else if (choice < 12 && nodes.size() > 2) {
            record(RarePath.SIMULTANEOUS_LEAVE);
            leave(nodes.subList(0, random.nextInt(2, nodes.size())), next);
        } else if (choice < 16 && nodes.size() > 1) {
            leave(nodes.subList(0, 1), next);
        } else if (choice == 16 && nodes.size() > 2) {
            crash(nodes.get(0), nodes.subList(1, random.nextInt(1, 3)), next);
        } else if (choice % 2 == 0) {
            joinDuringLeave(nodes, next);
        } else {
            join(random.nextInt(1, 3), next);
        }
    }

    private void join(int count, Runnable next) {
        for (int started = 0; started < count; started++) {
            RoutedNode node = cluster.join(release, type -> true);
            ledger.record(RarePath.JOIN, node, Duration.ZERO);
            updateRollout(node);
        }
        when(() -> staying().stream().allMatch(RoutedNode::isServing), next);
    }

    private void leave(List<RoutedNode> nodes, Runnable next) {
        int spreadMillis = workload.draw(List.of(1, 40, 1500));
        for (RoutedNode node : nodes) {
            cluster.afterMillis(random.nextInt(spreadMillis), () -> {
                if (random.nextInt(3) == 0) {
                    workload.sendBurst(node);
                }
                ledger.record(RarePath.LEAVE, node, Duration.ZERO);
                cluster.leave(node, Duration.ofMillis(random.nextBoolean() ? 0 : random.nextInt(300)));
            });
        }
        when(() -> nodes.stream().noneMatch(RoutedNode::isRunning), next);
    }

    private void joinDuringLeave(List<RoutedNode> nodes, Runnable next) {
        record(RarePath.JOIN_DURING_LEAVE);
        List<RoutedNode> leavers = new ArrayList<>(nodes.subList(0, 1));
        if (nodes.size() == 1) {
            ledger.record(RarePath.LAST_NODE_STOP, null, Duration.ofSeconds(2));
        } else if (callerNode != null) {
            record(RarePath.CALLER_NODE_REPLACED);
            leavers.add(callerNode);
            callerNode = cluster.join(release, type -> false);
        }
        AtomicBoolean hasJoined = new AtomicBoolean();
        cluster.afterMillis(random.nextInt(800), () -> join(1, () -> hasJoined.set(true)));
        leave(leavers, () -> when(hasJoined::get, next));
    }

    private void stopAll(List<RoutedNode> nodes, Runnable next) {
        ledger.record(nodes.size() == 1 ? RarePath.LAST_NODE_STOP : RarePath.FULL_STOP, null, Duration.ofSeconds(2));
        if (random.nextInt(60) == 0) {
            ledger.record(RarePath.ENDLESS_LOOP, null, Duration.ofMillis(BEYOND_BUDGET_MILLIS));
            workload.startLoop(nodes.get(0));
            cluster.simulation().store().setSlowdown(LOOP_WRITE_TIME);
        }
        leave(nodes, () -> {
            workload.endLoop();
            cluster.simulation().store().setSlowdown(Duration.ZERO);
            join(random.nextInt(1, 4), next);
        });
    }

    private void crash(RoutedNode victim, List<RoutedNode> leavers, Runnable next) {
        cluster.afterMillis(random.nextInt(500), () -> {
            ledger.record(RarePath.CRASH, victim, Duration.ZERO);
            cluster.crash(victim);
        });
        leave(leavers, () -> when(victim::hasCrashed, next));
    }

    /** Replaces the nodes one by one, or after the first new node either stops them all or withdraws the release. */
    private void rollOut(List<RoutedNode> nodes, Runnable next) {
        record(RarePath.ROLLOUT);
        hasRolledOut = true;
        isRollingOut = true;
        release = newRelease;
        nodes.forEach(this::updateRollout);
        if (random.nextInt(3) != 0) {
            replace(nodes, () -> endRollout(next));
            return;
        }
        boolean stopsAll = random.nextInt(4) == 0;
        if (!stopsAll) {
            workload.expectRollback();
        }
        join(
                1,
                () -> cluster.afterMillis(random.nextInt(4000), () -> {
                    if (stopsAll) {
                        record(RarePath.FULL_STOP_IN_ROLLOUT);
                        stopAll(staying(), () -> endRollout(next));
                    } else {
                        rollBack(next);
                    }
                }));
    }

    private void rollBack(Runnable next) {
        release = oldRelease;
        leave(staying().stream().filter(LedgerRelease::isNewOn).toList(), () -> {
            record(RarePath.ROLLBACK);
            endRollout(next);
        });
    }

    private void replace(List<RoutedNode> nodes, Runnable next) {
        if (nodes.isEmpty()) {
            next.run();
        } else {
            int pauseMillis = random.nextInt(random.nextInt(4) == 0 ? 8000 : 500);
            join(
                    1,
                    () -> cluster.afterMillis(
                            pauseMillis,
                            () -> leave(nodes.subList(0, 1), () -> replace(nodes.subList(1, nodes.size()), next))));
        }
    }

    private void endRollout(Runnable next) {
        isRollingOut = false;
        staying()
                .forEach(node -> cluster.afterMillis(random.nextInt(1000), () -> {
                    ledger.onRolloutEnded(node);
                    updateRollout(node);
                }));
        next.run();
    }

    /** Does what the release monitor of a real node does when the members' releases change. */
    private void updateRollout(RoutedNode node) {
        boolean isNew = LedgerRelease.isNewOn(node);
        EntitySchema oldSchema = cluster.simulation()
                .testNode()
                .typeContextOf(LedgerRelease.Account.class)
                .protocol()
                .schema();
        RolloutGuard guard = LedgerRelease.guardOf(node);
        guard.setHasOtherMembers(isRollingOut);
        guard.update(isNew && isRollingOut ? oldSchema : null, isRollingOut);
        if (!isNew && hasRolledOut && !isRollingOut) {
            guard.unreadValues().update(ComponentHistory.EMPTY, List.of(NEW_EVENT_WAIVER));
        }
    }

    private void disturb() {
        SimulatedStore store = cluster.simulation().store();
        int choice = random.nextInt(20);
        if (choice == 0) {
            workload.expireLeaseInNextHandler();
        } else if (choice == 1) {
            workload.slowDownNextPassivation(
                    random.nextInt(8) == 0 ? BEYOND_BUDGET_MILLIS : random.nextInt(3000, 15_000));
        } else if (choice < 10 && !isStoreDisturbed) {
            store.setDown(true);
            restoreStoreAfter(
                    RarePath.STORE_OUTAGE, random.nextInt(25) == 0 ? BEYOND_BUDGET_MILLIS : random.nextInt(20, 5000));
        } else if (!isStoreDisturbed) {
            store.setSlowdown(Duration.ofMillis(random.nextInt(20, 200)));
            restoreStoreAfter(RarePath.SLOW_STORE, random.nextInt(1000, 4000));
            cluster.nodes().stream()
                    .filter(node -> node.isServing() && random.nextBoolean())
                    .forEach(workload::sendBurst);
        }
    }

    /** Loses the response to the write of a group, which an outage at a random time rarely does. */
    private void failGroupSometimes() {
        if (!isStoreDisturbed && !isDone && random.nextInt(4) == 0) {
            cluster.simulation().store().setDown(true);
            restoreStoreAfter(RarePath.STORE_OUTAGE, random.nextInt(20, 500));
        }
    }

    private void restoreStoreAfter(RarePath disturbance, int millis) {
        isStoreDisturbed = true;
        ledger.record(disturbance, null, Duration.ofMillis(millis));
        cluster.afterMillis(millis, () -> {
            cluster.simulation().store().setDown(false);
            cluster.simulation().store().setSlowdown(workload.isLooping() ? LOOP_WRITE_TIME : Duration.ZERO);
            isStoreDisturbed = false;
        });
    }

    private void record(RarePath operation) {
        ledger.record(operation, null, Duration.ZERO);
    }

    private List<RoutedNode> staying() {
        return cluster.nodes().stream()
                .filter(node -> node.isStaying() && node.hosts(LedgerRelease.ACCOUNT))
                .toList();
    }

    private void when(BooleanSupplier condition, Runnable next) {
        cluster.afterMillis(100, condition.getAsBoolean() ? next : () -> when(condition, next));
    }
}
