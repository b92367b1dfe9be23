package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.PlacementKey;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Gateways await their devices while a node joins and leaves. */
@Tag("real-time")
@Tag("extended")
class PlacementGroupHandOffTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int SITES = 16;

    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger finished = new AtomicInteger();
    private volatile boolean isRunning = true;
    private volatile String phase = "start";

    @TempDir
    private Path data;

    @PlacementKey(group = "site")
    static final class Gateway extends Entity<Gateway> {
        record Command() implements Request<Gateway, Integer> {}

        record Online() implements Request<Gateway, Void> {}

        Gateway() {
            on(Online.class, online -> done());
            on(Command.class, command -> {
                LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
                return reply(entity(Device.class, id() + "/7").await(new Device.Switch()));
            });
        }
    }

    @PlacementKey(group = "site", separator = "/")
    static final class Device extends Entity<Device> {
        record Switch() implements Request<Device, Integer> {}

        Device() {
            on(Switch.class, request -> reply(1));
        }

        @Override
        protected void onActivate() {
            entity(Gateway.class, id().substring(0, id().indexOf('/'))).tell(new Gateway.Online());
        }
    }

    @Test
    void gateways_await_devices_that_report_when_they_start() throws InterruptedException {
        joinAndLeaveUnderLoad();

        assertThat(failures).isEmpty();
    }

    private void joinAndLeaveUnderLoad() throws InterruptedException {
        try (Node first = sites().start()) {
            List<Thread> callers = new ArrayList<>();
            for (int site = 0; site < SITES; site++) {
                EntityRef<Gateway> gateway = first.entity(Gateway.class, "site" + site);
                gateway.ask(new Gateway.Online(), PATIENCE)
                        .toCompletableFuture()
                        .join();
                first.entity(Device.class, "site" + site + "/7")
                        .ask(new Device.Switch(), PATIENCE)
                        .toCompletableFuture()
                        .join();
                callers.add(new Thread(() -> repeat(gateway)));
            }
            try {
                callers.forEach(Thread::start);
                awaitMoreRequests();
                phase = "join";
                try (Node second = sites().seeds(first.self().node().address()).start()) {
                    await().atMost(PATIENCE)
                            .until(() ->
                                    NodeAccess.sharding(second).localShards().getOrDefault("Gateway", 0) >= 6);
                    awaitMoreRequests();
                    phase = "leave";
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

    private void repeat(EntityRef<Gateway> gateway) {
        while (isRunning) {
            try {
                gateway.await(new Gateway.Command());
            } catch (RuntimeException failure) {
                failures.add(phase + ": " + failure.getClass().getSimpleName());
            }
            finished.incrementAndGet();
        }
    }

    private void awaitMoreRequests() {
        int target = finished.get() + 10 * SITES;
        await().atMost(PATIENCE).until(() -> finished.get() >= target);
    }

    private Node.Builder sites() {
        return Node.named("sites")
                .data(data)
                .shards(64)
                .entity(Gateway.class, Gateway::new)
                .entity(Device.class, Device::new);
    }
}
