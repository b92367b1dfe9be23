package dev.muster.runtime.generator.ownership;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.runtime.coordination.Cell;
import dev.muster.runtime.coordination.Lock;
import dev.muster.runtime.coordination.NotAcquired;
import dev.muster.runtime.generator.GeneratedBudget;
import dev.muster.runtime.generator.GeneratedScenario;
import dev.muster.runtime.generator.LogWatcher;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.WriteFailed;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The callers of one seed. An instance can be run once. */
public final class GeneratedOwnership implements GeneratedScenario {
    private static final int OPERATIONS = 120;
    private static final int DURATION_MILLIS = 60_000;

    /** Outlasts every pause, so that a caller on a paused node still gets its reply. */
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(30);

    /** Blocked calls share one stack, so more of them would mostly hold each other up. */
    private static final int MAX_BLOCKED_CALLS = 2;

    private static final List<List<InjectedFault>> FAULT_MIXES = List.of(
            List.of(InjectedFault.PAUSE),
            List.of(InjectedFault.PAUSE, InjectedFault.LOST_LEASE, InjectedFault.LATE_COMMIT),
            List.of(InjectedFault.values()));

    private final SplittableRandom random;
    private final Findings findings = new Findings();
    private final ListHistory events = new ListHistory("EventList", findings);
    private final ListHistory states = new ListHistory("StateList", findings);
    private final ListHistory cells = new ListHistory("the cell", findings);
    private final GeneratedBudget budget;
    private final LockHolders holders;
    private final double writeRate;
    private final double slowHandlerRate;
    private final double lockRate;
    private final double cellRate;
    private ApplicationKit app;
    private SimulatedCluster cluster;
    /** The node that has run the latest handler. Only its own callers get replies from it after it is replaced. */
    private @Nullable SimulatedNode latestOwner;

    private int blockedCalls;
    private int lastNumber;

    /** Generates the workload of a seed. */
    public GeneratedOwnership(long seed) {
        random = new SplittableRandom(~seed);
        budget = new GeneratedBudget(seed, EventList.class);
        holders = new LockHolders(pick(List.of(1, 1, 1, 2)), findings);
        writeRate = pick(List.of(0.2, 0.4));
        slowHandlerRate = pick(List.of(0.0, 0.05));
        lockRate = pick(List.of(0.0, 0.3, 0.5));
        cellRate = pick(List.of(0.0, 0.15));
    }

    @Override
    public Node.Builder node() {
        return budget.applyTo(Node.named("generated"))
                .coordination()
                .entity(EventList.class, () -> new EventList(this::duringHandler))
                .entity(StateList.class, () -> new StateList(this::duringHandler));
    }

    @Override
    public List<Enum<?>> coverage() {
        List<Enum<?>> occurred = new ArrayList<>(findings.paths);
        occurred.addAll(budget.reachedPaths());
        return occurred;
    }

    @Override
    public void run(ApplicationKit kit, SimulatedCluster simulation) {
        app = kit;
        cluster = simulation;
        List<String> internalErrors = new ArrayList<>();
        LogWatcher log = LogWatcher.install(internalErrors::add);
        try {
            runWorkload();
        } finally {
            log.uninstall();
        }
        findings.require(internalErrors.isEmpty(), "Muster must not log an internal error", internalErrors);
        findings.throwIfViolated();
    }

    private void runWorkload() {
        app.nextRelease(node());
        budget.watch(app, cluster);
        app.invariant("one owner", () -> {
            holders.check();
            findings.throwIfViolated();
        });
        app.injectFaults(pick(FAULT_MIXES).toArray(InjectedFault[]::new));
        // Timers start the operations, so that they continue while a blocked call keeps this method waiting.
        for (int index = 0; index < OPERATIONS; index++) {
            cluster.submitAfter(Duration.ofMillis(random.nextInt(DURATION_MILLIS)), this::startOperation);
        }
        app.advance(Duration.ofMillis(DURATION_MILLIS));
        app.settle();
        requireFinalValues();
        app.settle();
        budget.requireReleased(cluster);
        app.restart();
        requireFinalValues();
    }

    private void requireFinalValues() {
        events.begin().accept(app.entity(EventList.class, "a").await(new EventList.Read()));
        states.begin().accept(app.entity(StateList.class, "a").await(new StateList.Read()));
        cells.begin().accept(cell().get().orElse(Numbers.NONE));
        holders.release(holders.acquire(app.locks(), cluster.testNode(), ASK_TIMEOUT)); // No lock has been left behind.
        findings.throwIfViolated();
    }

    private void startOperation() {
        List<SimulatedNode> callers = new ArrayList<>(cluster.runningNodes());
        callers.addAll(cluster.replacedNodes());
        callers.add(cluster.testNode());
        SimulatedNode caller =
                latestOwner != null && latestOwner.isHealthy() && chance(0.6) ? latestOwner : pick(callers);
        caller.executor().execute(() -> {
            if (blockedCalls < MAX_BLOCKED_CALLS && chance(lockRate)) {
                block(caller, () -> holdLock(caller));
            } else if (blockedCalls < MAX_BLOCKED_CALLS && chance(cellRate)) {
                block(caller, this::useCell);
            } else {
                askList(caller);
            }
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback reports to the findings.
    private void askList(SimulatedNode caller) {
        findings.countIf(caller.isRemoved(), OwnershipPath.REQUEST_ON_REPLACED_NODE);
        boolean isEventSourced = random.nextBoolean();
        boolean isWrite = chance(writeRate);
        Consumer<Numbers> check = (isEventSourced ? events : states).begin();
        CompletionStage<Numbers> reply = isEventSourced
                ? caller.entity(EventList.class, "a")
                        .ask(isWrite ? new EventList.Add(++lastNumber) : new EventList.Read(), ASK_TIMEOUT)
                : caller.entity(StateList.class, "a")
                        .ask(isWrite ? new StateList.Add(++lastNumber) : new StateList.Read(), ASK_TIMEOUT);
        reply.whenComplete((numbers, failure) -> {
            if (failure == null) {
                check.accept(numbers);
            } else {
                Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
                findings.require(cause instanceof EntityException, "An ask must fail in a documented way", cause);
                findings.countIf(
                        cause instanceof WriteFailed && caller.isRemoved(),
                        OwnershipPath.WRITE_FAILED_ON_REPLACED_NODE);
            }
        });
    }

    private void duringHandler() {
        SimulatedNode node = cluster.callingNode();
        latestOwner = node;
        if (cluster.faults().isEnabled() && blockedCalls < MAX_BLOCKED_CALLS && chance(slowHandlerRate)) {
            block(node, () -> app.advance(Duration.ofMillis(random.nextInt(100, 6000))));
            findings.countIf(node.isRunning() && !node.hasLease(), OwnershipPath.LEASE_EXPIRED_DURING_SLOW_HANDLER);
        }
    }

    private void holdLock(SimulatedNode caller) {
        Lock lock = holders.acquire(app.locks(), caller, Duration.ofMillis(random.nextInt(100, 6000)));
        cluster.submitAfter(
                Duration.ofMillis(random.nextInt(10, 12_000)),
                () -> caller.executor().execute(() -> block(caller, () -> holders.release(lock))));
    }

    private void useCell() {
        Cell<Numbers> cell = cell();
        Consumer<Numbers> check = cells.begin();
        Optional<Numbers> current = cell.get();
        check.accept(current.orElse(Numbers.NONE));
        Numbers next = current.orElse(Numbers.NONE).with(++lastNumber);
        Consumer<Numbers> checkWrite = cells.begin();
        if (current.isEmpty() ? cell.setIfAbsent(next) : cell.replace(current.get(), next)) {
            findings.countIf(current.isPresent(), OwnershipPath.CELL_REPLACED);
            checkWrite.accept(next);
        }
    }

    private Cell<Numbers> cell() {
        return app.cells().get("cell", Numbers.class);
    }

    private void block(SimulatedNode caller, Runnable call) {
        blockedCalls++;
        try {
            call.run();
        } catch (RuntimeException failure) {
            findings.require(
                    failure instanceof NotAcquired
                            || failure instanceof EntityException
                            || (failure instanceof IllegalStateException && !caller.isRunning()),
                    "A call must fail in a documented way",
                    failure);
        } finally {
            blockedCalls--;
        }
    }

    private boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
