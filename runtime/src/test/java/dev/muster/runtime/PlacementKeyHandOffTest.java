package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.PlacementKey;
import dev.muster.sharding.Request;
import dev.muster.sharding.Waiting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Graceful moves of entities that are asking a related entity of their own type. The child has the key of its
 * parent, and so its shard.
 */
@Tag("real-time")
@Tag("extended")
class PlacementKeyHandOffTest {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final Duration WORK = Duration.ofMillis(200);
    private static final int SITES = 16;

    private final Set<String> commands = ConcurrentHashMap.newKeySet();
    private final Queue<String> repeatedCommands = new ConcurrentLinkedQueue<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger finished = new AtomicInteger();
    private volatile boolean isRunning = true;

    @TempDir
    private Path data;

    @PlacementKey(separator = "/")
    static final class Device extends DurableEntity<Device, Integer> {
        record Switch(String command) implements Request<Device, Integer> {}

        record AwaitChild(String command) implements Request<Device, Integer> {}

        record PipeChild(String command) implements Request<Device, Integer> {}

        record Switched(int result) implements Request<Device, Void> {}

        private final Waiting<Integer> callers = new Waiting<>();

        Device(PlacementKeyHandOffTest test) {
            super(0);
            Executor afterWork = CompletableFuture.delayedExecutor(WORK.toMillis(), TimeUnit.MILLISECONDS);
            on(Switch.class, request -> {
                if (!test.commands.add(request.command())) {
                    test.repeatedCommands.add(id());
                }
                return reply(1);
            });
            on(AwaitChild.class, request -> {
                LockSupport.parkNanos(WORK.toNanos());
                return reply(entity(Device.class, id() + "/1").await(new Switch(request.command())));
            });
            on(PipeChild.class, request -> {
                EntityRef<Device> child = entity(Device.class, id() + "/1");
                pipe(
                        CompletableFuture.supplyAsync(() -> new Switch(request.command()), afterWork)
                                .thenCompose(child::ask),
                        Switched::new);
                return replyLater(callers);
            });
            on(Switched.class, switched -> {
                callers.replyAll(switched.result());
                return save(state() + 1).thenDone();
            });
        }
    }

    @Test
    void a_handler_that_awaits_its_child_gets_the_reply() throws InterruptedException {
        joinAndLeaveUnderLoad(parent -> parent.await(new Device.AwaitChild(newCommand())));

        assertThat(failures).isEmpty();
    }

    @Test
    void a_move_waits_for_the_pipe_of_a_once_request() throws InterruptedException {
        joinAndLeaveUnderLoad(parent -> parent.once(newCommand()).await(new Device.PipeChild(newCommand())));

        assertThat(repeatedCommands).isEmpty();
        assertThat(failures).isEmpty();
    }

    private void joinAndLeaveUnderLoad(Consumer<EntityRef<Device>> request) throws InterruptedException {
        try (Node first = devices().start()) {
            List<Thread> callers = new ArrayList<>();
            for (int site = 0; site < SITES; site++) {
                EntityRef<Device> parent = first.entity(Device.class, "site" + site);
                callers.add(new Thread(() -> repeat(() -> request.accept(parent))));
            }
            try {
                callers.forEach(Thread::start);
                awaitMoreRequests();
                try (Node second =
                        devices().seeds(first.self().node().address()).start()) {
                    await().atMost(PATIENCE)
                            .until(() ->
                                    NodeAccess.sharding(second).localShards().getOrDefault("Device", 0) >= 6);
                    awaitMoreRequests();
                }
                awaitMoreRequests();
            } finally {
                isRunning = false;
                for (Thread caller : callers) {
                    caller.join();
                }
            }
        }
    }

    private void repeat(Runnable request) {
        while (isRunning) {
            try {
                request.run();
            } catch (RuntimeException failure) {
                failures.add(failure.getClass().getSimpleName());
            }
            finished.incrementAndGet();
        }
    }

    private void awaitMoreRequests() {
        int target = finished.get() + 10 * SITES;
        await().atMost(PATIENCE).until(() -> finished.get() >= target);
    }

    private Node.Builder devices() {
        return Node.named("sites").data(data).shards(64).entity(Device.class, () -> new Device(this));
    }

    private static String newCommand() {
        return UUID.randomUUID().toString();
    }
}
