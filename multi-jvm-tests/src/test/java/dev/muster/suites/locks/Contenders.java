package dev.muster.suites.locks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.coordination.Cell;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Operation;
import dev.muster.testkit.history.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Runs two callers per node: one takes locks and one updates cells. The history models a lock as a register that its
 * holder sets from "free" to its own name and back. There are several locks and cells, so that every node hosts some.
 */
final class Contenders implements AutoCloseable {
    private static final int NAMES = 8;

    private final Cluster cluster;
    private final History history;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<CompletableFuture<Void>> callers = new ArrayList<>();
    private final List<AtomicInteger> successes = new ArrayList<>();
    private final Map<String, Long> tokens = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private volatile boolean isOver;

    Contenders(Cluster cluster, History history) {
        this.cluster = cluster;
        this.history = history;
        for (int name = 0; name < NAMES; name++) {
            history.attempt("start", new Operation.CompareAndSet("lock" + name, null, "free"), () -> true);
        }
        for (ClusterNode on : cluster.nodes()) {
            repeat(name -> lock(on, "lock" + name));
            repeat(name -> replace(on, "cell" + name));
        }
    }

    /** Waits until every caller has succeeded 50 more times, or one has terminated. */
    void awaitProgress() {
        successes.forEach(count -> count.set(0));
        cluster.await(
                "all callers go on",
                Cluster.PATIENCE,
                () -> callers.stream().anyMatch(Future::isDone)
                        || successes.stream().allMatch(count -> count.get() >= 50));
    }

    @Override
    public void close() {
        isOver = true;
        threads.shutdown();
        callers.forEach(CompletableFuture::join);
    }

    private void repeat(Predicate<Integer> attempt) {
        AtomicInteger count = new AtomicInteger();
        successes.add(count);
        callers.add(CompletableFuture.runAsync(
                () -> {
                    while (!isOver) {
                        boolean hasSucceeded =
                                attempt.test(ThreadLocalRandom.current().nextInt(NAMES));
                        count.addAndGet(hasSucceeded ? 1 : 0);
                        LockSupport.parkNanos(hasSucceeded ? 5_000_000 : 100_000_000); // Keeps the history short.
                    }
                },
                threads));
    }

    /** A lock counts as held from its grant until the last call of {@code isHeld} that returns true. */
    private boolean lock(ClusterNode on, String name) {
        String caller = on.name() + "-" + numbers.incrementAndGet();
        long earlier = tokens.getOrDefault(name, 0L);
        long acquiring = history.invoke(caller, new Operation.CompareAndSet(name, "free", caller));
        Optional<Long> token =
                tried(() -> on.call(node -> CoordinationSetup.acquire(node, name, Duration.ofSeconds(1))));
        if (token.isEmpty()) {
            history.fail(acquiring, "not acquired");
            return false;
        }
        assertThat(token.get()).isGreaterThan(earlier);
        tokens.merge(name, token.get(), Math::max);
        Operation release = new Operation.CompareAndSet(name, caller, "free");
        long early = history.invoke(caller + " early", release);
        boolean isHeld = isHeld(on, name);
        if (isHeld) {
            history.ok(acquiring, new Result.Swapped());
            LockSupport.parkNanos(5_000_000); // Simulates work under the lock.
            long late = history.invoke(caller, release);
            boolean isStillHeld = isHeld(on, name);
            history.ok(isStillHeld ? late : early, new Result.Swapped());
            history.fail(isStillHeld ? early : late, "it ended at the other time");
        } else {
            history.fail(acquiring, "lost before it was used");
            history.fail(early, "never held");
        }
        tried(() -> on.call(node -> {
            CoordinationSetup.lock(name).close();
            return true;
        }));
        return isHeld;
    }

    private static boolean isHeld(ClusterNode on, String name) {
        return tried(() -> on.<Boolean>call(node -> CoordinationSetup.lock(name).isHeld()))
                .orElse(false);
    }

    private boolean replace(ClusterNode on, String name) {
        String next = on.name() + "-" + numbers.incrementAndGet();
        return tried(() -> {
                    String seen = history.record(
                            next,
                            new Operation.RegisterRead(name),
                            () -> on.call(node ->
                                    node.cells().get(name, String.class).get().orElse(null)),
                            failure -> true);
                    return history.record(
                            next,
                            new Operation.CompareAndSet(name, seen, next),
                            () -> on.call(node -> {
                                Cell<String> cell = node.cells().get(name, String.class);
                                return seen == null ? cell.setIfAbsent(next) : cell.replace(seen, next);
                            }));
                })
                .isPresent();
    }

    private static <T> Optional<T> tried(Callable<T> call) {
        try {
            return Optional.of(call.call());
        } catch (Exception underFault) {
            return Optional.empty();
        }
    }
}
