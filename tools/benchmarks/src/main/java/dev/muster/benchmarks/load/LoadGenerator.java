package dev.muster.benchmarks.load;

import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;

/**
 * Generates the load of one process. It activates the entities and samples the keys before timing starts, and then runs
 * the sender threads for each round. Not thread safe.
 */
public final class LoadGenerator {
    private static final int SAMPLED_KEYS_PER_SENDER = 1 << 19;
    private static final int ACTIVATION_BATCH_SIZE = 256;

    private final Function<String, TargetEntity> targetOfId;
    private final ArrivalCounters counters;
    private final ExecutorService threads = Executors.newCachedThreadPool(work -> {
        Thread thread = new Thread(work, "sender");
        thread.setDaemon(true);
        return thread;
    });
    private final Map<String, int[]> sampledKeys = new HashMap<>();
    private TargetEntity[] targets = new TargetEntity[0];

    /** Creates a generator for entities that report their arrivals to the given counters. */
    public LoadGenerator(SubjectNode subject, ArrivalCounters counters) {
        this(subject::target, counters);
    }

    LoadGenerator(Function<String, TargetEntity> targetOfId, ArrivalCounters counters) {
        this.targetOfId = targetOfId;
        this.counters = counters;
    }

    /** Activates the given number of entities, with the ids {@code e0}, {@code e1} and so on. */
    public void prepareEntities(int entities) throws InterruptedException, ExecutionException {
        List<TargetEntity> all = new ArrayList<>(List.of(targets));
        while (all.size() < entities) {
            all.add(targetOfId.apply("e" + all.size()));
        }
        activateAndLocate(all.subList(targets.length, all.size()));
        targets = all.toArray(TargetEntity[]::new);
    }

    /**
     * Activates entities until the given number of them are hosted by the process {@code pid}, and uses only those as
     * targets.
     *
     * @return the number of activated entities that were not selected
     */
    public int prepareEntitiesInProcess(long pid, int entities) throws InterruptedException, ExecutionException {
        List<TargetEntity> selected = new ArrayList<>();
        int next = 0;
        while (selected.size() < entities) {
            List<TargetEntity> candidates = new ArrayList<>();
            for (int index = 0; index < ACTIVATION_BATCH_SIZE; index++) {
                candidates.add(targetOfId.apply("e" + next++));
            }
            List<Long> pids = activateAndLocate(candidates);
            for (int index = 0; index < candidates.size() && selected.size() < entities; index++) {
                if (pids.get(index) == pid) {
                    selected.add(candidates.get(index));
                }
            }
            if (next > 50 * entities) {
                throw new IllegalStateException(
                        "Only " + selected.size() + " of " + next + " entities are hosted by process " + pid);
            }
        }
        targets = selected.toArray(TargetEntity[]::new);
        return next - entities;
    }

    /** Returns how many of the prepared entities are not hosted by the process {@code pid}. */
    public int countEntitiesOutsideProcess(long pid) throws InterruptedException, ExecutionException {
        return (int) activateAndLocate(List.of(targets)).stream()
                .filter(hostPid -> hostPid != pid)
                .count();
    }

    /** Runs one round and returns the number of messages, the rate and the CPU time of this process. */
    public NamedValues run(LoadSpec load) throws InterruptedException, ExecutionException {
        TargetEntity[] loaded = load.entities() == targets.length ? targets : Arrays.copyOf(targets, load.entities());
        List<WindowedSender> senderTasks = new ArrayList<>();
        for (int number = 0; number < load.senders(); number++) {
            senderTasks.add(new WindowedSender(number, loaded, sampledKeysFor(load, number), load, counters));
        }
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        long deadlineNanos = startNanos + load.duration().toNanos();
        List<Future<Long>> results = new ArrayList<>();
        for (WindowedSender sender : senderTasks) {
            results.add(threads.submit(() -> sender.sendUntil(deadlineNanos)));
        }
        long sent = 0;
        for (Future<Long> future : results) {
            sent += future.get();
        }
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        return NamedValues.empty()
                .with("sent", sent)
                .with("rate", sent / seconds)
                .with("cpu", HostMachine.processCpuNanos() - cpuBefore);
    }

    /** Returns a copy of the prepared targets. */
    public TargetEntity[] targets() {
        return targets.clone();
    }

    private List<Long> activateAndLocate(List<TargetEntity> entities) throws InterruptedException, ExecutionException {
        List<Long> pids = new ArrayList<>();
        for (int from = 0; from < entities.size(); from += ACTIVATION_BATCH_SIZE) {
            List<TargetEntity> batch = entities.subList(from, Math.min(entities.size(), from + ACTIVATION_BATCH_SIZE));
            var replies = batch.stream().map(TargetEntity::askProcessId).toList();
            for (var future : replies) {
                pids.add((Long) future.toCompletableFuture().get());
            }
        }
        return pids;
    }

    private int[] sampledKeysFor(LoadSpec load, int sender) {
        return sampledKeys.computeIfAbsent(
                load.keys() + "/" + load.entities() + "/" + sender,
                any -> load.keys().sampleEntityIndexes(load.entities(), sender, SAMPLED_KEYS_PER_SENDER));
    }
}
