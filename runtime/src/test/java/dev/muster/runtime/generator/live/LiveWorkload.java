package dev.muster.runtime.generator.live;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;

/** Interleaves writes, erasures, messages, restarts and releases with subscribers that come, lag, leave and resume. */
@SuppressWarnings("FutureReturnValueIgnored") // A request may fail under faults; the store shows what it has done.
final class LiveWorkload {
    /** The distance between the stamps of two writes, which leaves room for all events of one. */
    static final int STAMP_SPACING = 10;

    private static final List<Integer> PAUSE_MILLIS = List.of(0, 1, 3, 10, 50, 500, 4000, 12_000, 70_000, 86_400_000);

    private final ApplicationKit app;
    private final RandomGenerator random;
    private final Setup setup;
    private final List<Commits> ledgers = new ArrayList<>();
    private final List<Commits> cells = new ArrayList<>();
    private final List<Commits> errands = new ArrayList<>();
    private final List<TopicHistory> topics = new ArrayList<>();
    private final List<Probe<?>> probes = new ArrayList<>();
    private int lastStamp;

    /** What a workload needs to know about its application, and where it records the paths that it reaches. */
    record Setup(Node.Builder nextRelease, boolean deletesEvents, PlantedFault fault, Set<LivePath> reached) {}

    LiveWorkload(ApplicationKit app, SimulatedCluster cluster, Setup setup) {
        this.app = app;
        this.random = app.random();
        this.setup = setup;
        for (String id : random.nextBoolean() ? List.of("a") : List.of("a", "b")) {
            ledgers.add(new Commits(app, cluster, Ledger.class, id));
            cells.add(new Commits(app, cluster, Cell.class, id));
            errands.add(new Commits(app, cluster, Errand.class, id));
            topics.add(new TopicHistory(app.topic(id, Integer.class)));
        }
    }

    void run() {
        app.invariant(
                "commits are recorded",
                () -> List.of(ledgers, cells, errands).forEach(all -> all.forEach(Commits::update)));
        app.nextRelease(setup.nextRelease());
        boolean hasFaults = random.nextInt(5) > 0;
        double pauseRate = pick(List.of(0.2, 0.5, 0.9));
        int pauseKinds = random.nextInt(4, PAUSE_MILLIS.size() + 1);
        for (int round = random.nextInt(1, 3); round > 0; round--) {
            if (hasFaults) {
                app.injectFaults();
            }
            for (int left = random.nextInt(10, 50); left > 0; left--) {
                performRandomOperation();
                if (random.nextDouble() < pauseRate) {
                    app.advance(Duration.ofMillis(pick(PAUSE_MILLIS.subList(0, pauseKinds))));
                }
            }
            settleAndCheck();
        }
        for (Probe<?> probe : probes) {
            resumeOrRequest(probe, Long.MAX_VALUE);
        }
        settleAndCheck();
    }

    /** Cancels all subscriptions, and waits until their last polls have ended and the entities have left memory. */
    void cancelSubscribers() {
        probes.forEach(Probe::cancel);
        app.advance(Duration.ofMinutes(10));
        app.settle();
    }

    private void settleAndCheck() {
        app.settle();
        probes.stream()
                .filter(probe -> probe.isUnlimited() && !probe.isCanceled())
                .forEach(Probe::requireCaughtUp);
    }

    private void performRandomOperation() {
        int choice = random.nextInt(100);
        if (choice < 20 || probes.isEmpty()) {
            Probe<?> probe = newProbe();
            probes.add(probe);
            probe.start(drawDemand());
        } else if (choice < 30) {
            resumeOrRequest(pick(probes), drawDemand());
        } else if (choice < 36) {
            pick(probes).cancel();
        } else if (choice < 64) {
            operateLedger(pick(ledgers));
        } else if (choice < 74) {
            operateCell(pick(cells));
        } else if (choice < 78) {
            Commits errand = pick(errands);
            Errand.Plan plan = new Errand.Plan(errand.id, nextStamp(), pick(List.of(1, 20, 3_000_000)));
            app.entity(Errand.class, errand.id).ask(Errand.start(plan));
        } else if (choice < 98) {
            pick(topics).publishNext();
        } else if (choice < 99) {
            app.restart();
        } else {
            app.switchTo(setup.nextRelease());
        }
    }

    private void resumeOrRequest(Probe<?> probe, long demand) {
        if (probe.isCanceled()) {
            setup.reached().add(LivePath.RESUMED_SUBSCRIBER);
            probe.start(demand);
        } else {
            probe.request(demand);
        }
    }

    private long drawDemand() {
        return random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(4);
    }

    private Probe<?> newProbe() {
        Set<LivePath> reached = setup.reached();
        PlantedFault fault = setup.fault();
        Commits ledger = pick(ledgers);
        Commits cell = pick(cells);
        Commits errand = pick(errands);
        return switch (random.nextInt(8)) {
            case 0 ->
                new WatchProbe<>(
                        reached,
                        fault,
                        ledger,
                        () -> app.entity(Ledger.class, ledger.id).watch(new Ledger.Get()));
            case 1 ->
                new WatchProbe<>(
                        reached,
                        fault,
                        cell,
                        () -> app.entity(Cell.class, cell.id).watch(new Cell.Get()));
            case 2 ->
                new WatchProbe<>(
                        reached,
                        fault,
                        errand,
                        () -> app.entity(Errand.class, errand.id).watch(Errand.status()));
            case 3, 4, 5 ->
                new EventProbe(
                        reached,
                        fault,
                        ledger,
                        () -> app.eventsOf(Ledger.class, ledger.id),
                        drawStart(ledger),
                        setup.deletesEvents());
            default ->
                new TopicProbe(
                        reached,
                        fault,
                        pick(topics),
                        stamp -> ledgers.stream().anyMatch(any -> any.events.containsValue(stamp)));
        };
    }

    private long drawStart(Commits ledger) {
        List<Long> starts = new ArrayList<>(ledger.events.keySet());
        starts.add(0L);
        return random.nextInt(3) == 0 ? EventProbe.NOW : pick(starts);
    }

    private void operateLedger(Commits ledger) {
        EntityRef<Ledger> entity = app.entity(Ledger.class, ledger.id);
        int choice = random.nextInt(20);
        if (choice < 2) {
            trackAcknowledgment(ledger, 0, entity.ask(new Ledger.Erase()));
        } else if (choice < 3) {
            entity.ask(new Ledger.Crash());
        } else {
            int stamp = nextStamp();
            Ledger.Write write = new Ledger.Write(
                    stamp, random.nextInt(1, 4), choice < 7 ? pick(topics).topic.name() : "");
            // A key adds journal entries that are not events. After an erasure, it could publish the same message
            // again.
            trackAcknowledgment(
                    ledger,
                    stamp,
                    choice < 14
                            ? entity.ask(write)
                            : entity.once("key " + stamp).ask(write));
        }
    }

    private void operateCell(Commits cell) {
        EntityRef<Cell> entity = app.entity(Cell.class, cell.id);
        int stamp = random.nextInt(6) == 0 ? 0 : nextStamp();
        trackAcknowledgment(cell, stamp, stamp == 0 ? entity.ask(new Cell.Erase()) : entity.ask(new Cell.Write(stamp)));
    }

    private static void trackAcknowledgment(Commits commits, int state, CompletionStage<Void> reply) {
        int indexAtSend = commits.states.size() - 1;
        reply.thenRun(() -> commits.acknowledged = Math.max(commits.acknowledged, commits.indexOf(state, indexAtSend)));
    }

    private int nextStamp() {
        lastStamp += STAMP_SPACING;
        return lastStamp;
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
