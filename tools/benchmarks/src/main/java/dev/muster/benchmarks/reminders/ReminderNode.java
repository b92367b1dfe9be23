package dev.muster.benchmarks.reminders;

import dev.muster.benchmarks.load.TargetEntity;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The child JVM of the {@code reminders} case: a single-node cluster of alarms. */
public final class ReminderNode {
    private static final int MAX_IN_FLIGHT = 500;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private ReminderNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        NamedValues params = NamedValues.parse(arguments[0]);
        ChildCommandServer.serve(() -> {
            EntitySettings settings =
                    EntitySettings.defaults().withAskTimeout(TIMEOUT).withPassivateAfter(Duration.ofHours(1));
            Node node = BenchStore.configure(Node.named("bench"), params)
                    .entity(Alarm.class, Alarm::new, settings)
                    .start();
            return new ChildCommandServer()
                    .on("touch", request -> askAll(node, request, new Alarm.Touch()))
                    .on("arm", request -> askAll(node, request, new Alarm.Arm(request.getInt("delay"))))
                    .on("await", request -> awaitRings(request.getInt("count")))
                    .on("cpu", request -> NamedValues.empty().with("nanos", HostMachine.processCpuNanos()))
                    .on("weigh", request -> NamedValues.empty().with("bytes", HostMachine.liveHeapBytes()));
        });
    }

    private static NamedValues askAll(Node node, NamedValues range, Request<Alarm, Void> request)
            throws InterruptedException {
        String prefix = range.getString("prefix");
        int count = range.getInt("count");
        Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        for (int index = 0; index < count; index++) {
            permits.acquire();
            node.entity(Alarm.class, prefix + index)
                    .ask(request)
                    .whenCompleteAsync(
                            (done, failed) -> {
                                if (failed != null) {
                                    failure.compareAndSet(null, failed);
                                }
                                permits.release();
                            },
                            TargetEntity.DIRECT_EXECUTOR);
        }
        permits.acquire(MAX_IN_FLIGHT);
        Throwable failed = failure.get();
        if (failed != null) {
            throw new IllegalStateException("A request failed: " + failed, failed);
        }
        return NamedValues.empty();
    }

    private static NamedValues awaitRings(int count) throws InterruptedException {
        if (!Alarm.RINGS.tryAcquire(count, TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
            throw new IllegalStateException(
                    "Only " + Alarm.RINGS.availablePermits() + " of " + count + " reminders fired");
        }
        if (Alarm.RINGS.availablePermits() > 0) {
            throw new IllegalStateException("More than " + count + " reminders fired");
        }
        return NamedValues.empty();
    }
}
