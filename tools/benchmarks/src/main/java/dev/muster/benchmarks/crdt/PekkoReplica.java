package dev.muster.benchmarks.crdt;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ddata.DistributedData;
import org.apache.pekko.cluster.ddata.Key;
import org.apache.pekko.cluster.ddata.ORSet;
import org.apache.pekko.cluster.ddata.ORSetKey;
import org.apache.pekko.cluster.ddata.PNCounter;
import org.apache.pekko.cluster.ddata.PNCounterKey;
import org.apache.pekko.cluster.ddata.ReplicatedData;
import org.apache.pekko.cluster.ddata.Replicator;
import org.apache.pekko.cluster.ddata.SelfUniqueAddress;
import org.apache.pekko.pattern.Patterns;

/**
 * Adapts Pekko Distributed Data to the benchmark. Writes are sent to the replicator asynchronously, with a bounded
 * number in flight, and an actor counts the acknowledgments.
 */
final class PekkoReplica implements BenchReplica {
    private static final int WINDOW = 1000;
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(60);

    private final ActorRef replicator;
    private final SelfUniqueAddress self;
    private final ActorRef ackReceiver;
    private final Semaphore window = new Semaphore(WINDOW);

    private PekkoReplica(ActorSystem<?> system) {
        DistributedData data = DistributedData.get(system);
        this.replicator = data.replicator();
        this.self = data.selfUniqueAddress();
        this.ackReceiver = Adapter.toClassic(system.systemActorOf(ackBehavior(), "clerk", Props.empty()));
    }

    /**
     * Releases one permit per successful write. A failed write never releases its permit, so the run fails with a
     * timeout.
     */
    private Behavior<Object> ackBehavior() {
        return Behaviors.receiveMessage(answer -> {
            if (answer instanceof Replicator.UpdateSuccess<?>) {
                window.release();
            }
            return Behaviors.same();
        });
    }

    static BenchReplica of(ActorSystem<?> system) {
        return new PekkoReplica(system);
    }

    @Override
    public Runnable counterIncrementer(String counter) {
        Key<PNCounter> key = PNCounterKey.create(counter);
        return () -> update(key, PNCounter.create(), value -> value.increment(self, 1));
    }

    @Override
    public Consumer<String> setAdder(String set) {
        Key<ORSet<String>> key = ORSetKey.create(set);
        return element -> update(key, ORSet.create(), value -> value.add(self, element));
    }

    private <D extends ReplicatedData> void update(Key<D> key, D initial, UnaryOperator<D> change) {
        acquirePermits(1);
        replicator.tell(new Replicator.Update<>(key, initial, Replicator.writeLocal(), change), ackReceiver);
    }

    @Override
    public void awaitLocalWrites() {
        acquirePermits(WINDOW);
        window.release(WINDOW);
    }

    private void acquirePermits(int permits) {
        try {
            if (!window.tryAcquire(permits, ASK_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                throw new IllegalStateException(
                        "A local write was not acknowledged within " + ASK_TIMEOUT.toSeconds() + " s");
            }
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", stop);
        }
    }

    /** Adds all elements in a single update. */
    @Override
    public void addAll(String set, List<String> elements) {
        update(ORSetKey.<String>create(set), ORSet.create(), value -> {
            ORSet<String> filled = value;
            for (String element : elements) {
                filled = filled.add(self, element);
            }
            return filled;
        });
        awaitLocalWrites();
    }

    @Override
    public Predicate<String> membershipTest(String set) {
        return readLocal(ORSetKey.<String>create(set), ORSet.create())::contains;
    }

    @Override
    public int setSize(String set) {
        return readLocal(ORSetKey.<String>create(set), ORSet.create()).size();
    }

    @Override
    public long counterValue(String counter) {
        return readLocal(PNCounterKey.create(counter), PNCounter.create())
                .getValue()
                .longValue();
    }

    /** Fetches all key names in one request, because reading each key would take longer than replicating it. */
    @Override
    public boolean hasCounters(int count) {
        return ((Replicator.GetKeyIdsResult) askReplicator(Replicator.GetKeyIds$.MODULE$))
                        .keyIds()
                        .size()
                >= count;
    }

    /** Returns the size of a string and its byte array including their headers, rounded up to a multiple of 8. */
    @Override
    public int heapBytesPerElement() {
        return 24 + (16 + CrdtTestData.ELEMENT_BYTES + 7) / 8 * 8;
    }

    private <D extends ReplicatedData> D readLocal(Key<D> key, D fallback) {
        Object answer = askReplicator(new Replicator.Get<>(key, Replicator.readLocal()));
        return answer instanceof Replicator.GetSuccess<?> success ? success.get(key) : fallback;
    }

    private Object askReplicator(Object request) {
        try {
            return Patterns.ask(replicator, request, ASK_TIMEOUT)
                    .toCompletableFuture()
                    .get(ASK_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException failed) {
            throw new IllegalStateException("A local read timed out after " + ASK_TIMEOUT.toSeconds() + " s", failed);
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", stop);
        }
    }
}
