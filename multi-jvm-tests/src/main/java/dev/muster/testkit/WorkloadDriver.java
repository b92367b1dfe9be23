package dev.muster.testkit;

import dev.muster.faults.FaultPlan;
import dev.muster.runtime.Node;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.testkit.Workload.Answer;
import dev.muster.testkit.control.RefusedCallException;
import dev.muster.testkit.history.Checks;
import dev.muster.testkit.history.Consistency;
import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Operation;
import dev.muster.testkit.history.Report;
import dev.muster.testkit.history.Result;
import dev.muster.testkit.history.Verdict;
import dev.muster.testkit.process.RemoteCall;
import dev.muster.testkit.process.RemoteCallException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs {@link Cluster#checkWorkload}. Every node has writers and a reader, each on a thread of its own, so a call that
 * waits for a failed node does not stop the others. A writer retries through the other nodes until it has an answer,
 * so the final count can be checked exactly, unless an entity keeps failing a request. A reader never switches nodes,
 * because it must keep reading from a faulty node to catch that node's stale reads.
 */
final class WorkloadDriver {
    private static final int WRITERS_PER_NODE = 2;
    /** Limits the clients to 200 calls per second in total, which leaves processors for the nodes. */
    private static final long PAUSE_MILLIS_PER_CLIENT = 5;
    /** A retry can cure the failure that a fault has caused, but not one that is stored as the reply to its key. */
    private static final int MAX_FAILURES_PER_KEY = 5;
    /** Ends a call to a node that has been paused in the meantime. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    /** The exceptions that no fault causes and no retry cures. */
    private static final Set<String> FINAL_FAILURES = Stream.of(
                    RequestRejected.class, UnserializableMessage.class, IllegalArgumentException.class)
            .map(Class::getName)
            .collect(Collectors.toUnmodifiableSet());

    private final Cluster cluster;
    private final History history;
    private final Workload<?> workload;
    private final List<String> ids;
    /** Keeps the keys, clients and counters of this run apart from those of other runs in the same test. */
    private final String name;

    private final List<Thread> clients = new ArrayList<>();
    private final AtomicLong keyCount = new AtomicLong();
    private final AtomicLong acceptedCount = new AtomicLong();
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private final Set<String> unconfirmedIds = ConcurrentHashMap.newKeySet();
    private final Set<String> entityNames = new HashSet<>();
    private volatile @Nullable RuntimeException lastFailure;
    private volatile boolean isStopping;

    WorkloadDriver(Cluster cluster, Workload<?> workload, List<String> ids, int number) {
        if (ids.isEmpty()) {
            throw new IllegalArgumentException("ids must contain at least one id, was empty");
        }
        this.cluster = cluster;
        this.history = cluster.recorder().history();
        this.workload = workload;
        this.ids = ids.stream().distinct().toList();
        this.name = "workload " + number;
    }

    void run(FaultPlan plan) {
        cluster.faults().requireUsable(plan);
        cluster.awaitAllUp();
        Workload<?> calls = workload;
        ids.forEach(id -> entityNames.add(cluster.awake().get(0).call(node -> calls.describe(node, id))));
        ids.forEach(this::recordInitialCount);
        try {
            startClients();
            await("the workload has begun", Cluster.PATIENCE, () -> keyCount.get() > clients.size());
            PlanRun faults = cluster.run(plan);
            await("the plan is over", Cluster.PATIENCE.plusNanos(plan.endNanos()), faults::isOver);
            faults.stop();
            cluster.recover();
            unconfirmedIds.addAll(ids);
            await("every entity accepts or rejects a request", Cluster.PATIENCE, unconfirmedIds::isEmpty);
            isStopping = true;
            await(
                    "every request is answered",
                    Cluster.PATIENCE,
                    () -> clients.stream().noneMatch(Thread::isAlive));
        } finally {
            isStopping = true;
            clients.forEach(Thread::interrupt);
        }
        audit();
    }

    private void recordInitialCount(String id) {
        AtomicLong count = new AtomicLong();
        await(counterOf(id) + " is read", Cluster.PATIENCE, () -> {
            Optional<Long> read = tryRead(cluster.awake().get(0), id);
            read.ifPresent(count::set);
            return read.isPresent();
        });
        if (count.get() != 0) {
            history.attempt(name, new Operation.CounterAdd(counterOf(id), count.get()), () -> true);
        }
    }

    private void startClients() {
        List<ClusterNode> nodes = cluster.nodes();
        long pauseMillis = PAUSE_MILLIS_PER_CLIENT * nodes.size() * (WRITERS_PER_NODE + 1);
        for (ClusterNode node : nodes) {
            String reader = "reader on " + node.name() + " of " + name;
            startClient(pauseMillis, id -> read(reader, node, id));
            for (int index = 1; index <= WRITERS_PER_NODE; index++) {
                String writer = "writer " + index + " on " + node.name() + " of " + name;
                startClient(pauseMillis, id -> writeAndConfirm(writer, node, id, pauseMillis));
            }
        }
    }

    private void startClient(long pauseMillis, Consumer<String> call) {
        Random random = new Random(cluster.seed() + clients.size());
        Thread thread = new Thread(
                () -> {
                    try {
                        while (!isStopping) {
                            call.accept(ids.get(random.nextInt(ids.size())));
                            pause(pauseMillis);
                        }
                    } catch (RuntimeException | AssertionError thrown) {
                        failure.compareAndSet(null, thrown);
                    }
                },
                "muster-testkit-workload");
        thread.setDaemon(true);
        clients.add(thread);
        thread.start();
    }

    private static void pause(long millis) {
        try {
            Thread.sleep(millis);
        } catch (InterruptedException interrupted) {
            throw Interruptions.toUnchecked(interrupted);
        }
    }

    /** Prefers an entity that has not answered since the recovery, so that the last wait is short. */
    private void writeAndConfirm(String client, ClusterNode first, String drawnId, long pauseMillis) {
        String id = unconfirmedIds.stream().findAny().orElse(drawnId);
        if (write(client, first, id, pauseMillis) != Answer.FAILED) {
            unconfirmedIds.remove(id);
        }
    }

    private Answer write(String client, ClusterNode first, String id, long pauseMillis) {
        Workload<?> calls = workload;
        String key = name + "-" + keyCount.incrementAndGet();
        long operation = history.invoke(client, new Operation.CounterAdd(counterOf(id), 1));
        List<ClusterNode> nodes = cluster.nodes();
        Optional<Answer> answer = Optional.empty();
        int failures = 0;
        for (int next = nodes.indexOf(first); answer.isEmpty(); next++) {
            answer = tryCall(nodes.get(next % nodes.size()), node -> calls.write(node, id, key));
            if (answer.equals(Optional.of(Answer.FAILED)) && ++failures < MAX_FAILURES_PER_KEY) {
                answer = Optional.empty();
            }
            if (answer.isEmpty()) {
                pause(pauseMillis);
            }
        }
        switch (answer.orElseThrow()) {
            case ACCEPTED -> {
                history.ok(operation, new Result.Done());
                acceptedCount.incrementAndGet();
            }
            case REJECTED -> history.fail(operation, "rejected");
            case FAILED -> history.info(operation, "the entity failed");
        }
        return answer.orElseThrow();
    }

    private boolean read(String client, ClusterNode via, String id) {
        long operation = history.invoke(client, new Operation.CounterRead(counterOf(id)));
        Optional<Long> count = tryRead(via, id);
        count.ifPresentOrElse(
                value -> history.ok(operation, new Result.Count(value)), () -> history.fail(operation, "no answer"));
        return count.isPresent();
    }

    private Optional<Long> tryRead(ClusterNode via, String id) {
        Workload<?> calls = workload;
        return tryCall(via, node -> calls.read(node, id));
    }

    /** Returns an empty result if the call has failed, and records a failure that should end the workload. */
    private <R> Optional<R> tryCall(ClusterNode via, RemoteCall<Node, R> call) {
        try {
            return Optional.of(via.call(call, CALL_TIMEOUT));
        } catch (RuntimeException thrown) {
            String remoteType = thrown instanceof RemoteCallException remote ? remote.remoteType() : "";
            if (thrown instanceof RefusedCallException || FINAL_FAILURES.contains(remoteType)) {
                failure.compareAndSet(null, thrown);
            }
            lastFailure = thrown;
            return Optional.empty();
        }
    }

    private boolean hasEntityThrown() {
        return cluster.recorder().monitor().hasAnyThrown(entityNames);
    }

    private void requireNoFailure() {
        Throwable found = failure.get();
        if (found != null) {
            throw new AssertionError("A call of the workload failed: " + found.getMessage(), found);
        } else if (hasEntityThrown()) {
            throw new AssertionError("An entity of the workload has thrown an exception");
        }
    }

    private void await(String description, Duration timeout, BooleanSupplier condition) {
        try {
            cluster.await(
                    description, timeout, () -> failure.get() != null || hasEntityThrown() || condition.getAsBoolean());
        } catch (AssertionError timedOut) {
            Optional.ofNullable(lastFailure).ifPresent(timedOut::addSuppressed);
            throw timedOut;
        }
        requireNoFailure();
    }

    /** Only a later read can reveal a lost write, so every node reads every entity once more. */
    private void audit() {
        for (ClusterNode node : cluster.nodes()) {
            for (String id : ids) {
                await(node.name() + " reads " + counterOf(id), Cluster.PATIENCE, () -> read(name, node, id));
            }
        }
        cluster.collectReports();
        requireNoFailure();
        Set<String> counters = ids.stream().map(this::counterOf).collect(Collectors.toSet());
        Verdict verdict = Checks.counterRange(history.transcript().only(counters::contains), Consistency.LINEARIZABLE);
        cluster.note(name + ": " + acceptedCount + " of " + keyCount + " requests accepted; " + verdict.describe());
        new Report(List.of(verdict)).requireValid();
        if (acceptedCount.get() == 0) {
            throw new AssertionError("The entities rejected all " + keyCount + " requests, so nothing was checked");
        }
    }

    private String counterOf(String id) {
        return workload.type().getSimpleName() + " [" + id + "] of " + name;
    }
}
