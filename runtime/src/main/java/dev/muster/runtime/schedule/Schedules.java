package dev.muster.runtime.schedule;

import com.typesafe.config.Config;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.bridge.RateLimitSetup;
import dev.muster.sharding.cluster.release.ApplicationStart;
import dev.muster.sharding.foundation.request.WatchKey;
import dev.muster.sharding.foundation.subscription.PollTarget;
import dev.muster.sharding.foundation.subscription.TopicEntity;
import dev.muster.sharding.foundation.threads.Platform;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.slf4j.Logger;

/**
 * Runs the singletons and schedules that an application declares. Every node that declares one keeps calling it, so
 * nothing has to be elected or handed over, and it ends with the last such node.
 *
 * @param types the application's types that the node hosts or calls
 */
public record Schedules(List<Singleton<?>> singletons, List<Schedule<?>> schedules, List<EntityType<?>> types)
        implements NodeFeature {
    private static final Logger LOG = OneLineLogger.of(Schedules.class);

    /** Below the three seconds for which a poll keeps its entity from being evicted. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(2);
    private static final int FAILURES_BEFORE_WARNING = 30;

    public Schedules {
        types = List.copyOf(types);
        singletons = List.copyOf(singletons);
        schedules = List.copyOf(schedules);
    }

    public boolean isEmpty() {
        return singletons.isEmpty() && schedules.isEmpty();
    }

    @Override
    public List<EntityType<?>> entityTypes() {
        Map<String, Schedule<?>> byName = new HashMap<>();
        schedules.forEach(schedule -> byName.put(schedule.name(), schedule));
        return schedules.isEmpty()
                ? List.of()
                : List.of(EntityType.of(ScheduleEntity.class, () -> new ScheduleEntity(byName, types)));
    }

    @Override
    public List<String> configure(Config config, List<EntityType<?>> hosted, ProtocolTable protocol) {
        singletons.forEach(
                singleton -> requireHosted("the singleton [" + singleton.id() + "]", singleton.type(), hosted));
        for (Schedule<?> schedule : schedules) {
            String subject = "the schedule [" + schedule.name() + "]";
            String typeName = typeNameOf(schedule);
            if (hosted.stream()
                    .allMatch(type -> type.type() == ScheduleEntity.class || type.type() == TopicEntity.class)) {
                throw new StartFailure(
                        subject + " would turn this call-only member into a host; declare it on the hosts");
            }
            try {
                EntityTypeAccess.get().protocolOf(protocol, typeName).encodeRequest(schedule.request());
            } catch (UnserializableMessage e) {
                throw new StartFailure(subject + " cannot send its request: " + e.getMessage(), e);
            }
        }
        return List.of();
    }

    private String typeNameOf(Schedule<?> schedule) {
        return requireHosted("the schedule [" + schedule.name() + "]", schedule.type(), types)
                .name();
    }

    private static EntityType<?> requireHosted(String subject, Class<?> type, List<EntityType<?>> hosted) {
        return hosted.stream()
                .filter(candidate -> candidate.type() == type)
                .findFirst()
                .orElseThrow(() -> new StartFailure(subject + " needs " + type.getSimpleName()
                        + ", which this node does not host; register it with entity(...)"));
    }

    @Override
    public void open(NodeServices node, NodeHooks hooks) {
        AtomicBoolean isStopping = new AtomicBoolean();
        NodeThreads threads = NodeThreads.of(node.system());
        Runner runner = new Runner(
                node.sharding()::entity,
                Platform.of(node.system()),
                (delay, task) -> threads.delayedUnlessClosed(delay).execute(() -> {
                    if (!isStopping.get()) {
                        task.run();
                    }
                }));
        hooks.closeLast().accept(() -> isStopping.set(true));
        hooks.whenJoined().add(() -> {
            Object unused = ApplicationStart.of(node.system()).whenComplete().thenRun(() -> runner.start(this));
        });
    }

    /** Starts the singletons and schedules on a node of a test kit. */
    public void start(SimulatedNode node) {
        new Runner(
                        node::entity,
                        node.cluster().scheduler(),
                        (delay, task) -> node.cluster()
                                .scheduler()
                                .runAfter(delay.toNanos(), () -> node.executor().execute(task)))
                .start(this);
    }

    private record Runner(RateLimitSetup.References entities, Platform platform, BiConsumer<Duration, Runnable> timer) {
        void start(Schedules declared) {
            declared.singletons.forEach(singleton -> timer.accept(Duration.ZERO, () -> keepActive(singleton)));
            declared.schedules.forEach(schedule -> start(schedule, declared.typeNameOf(schedule)));
        }

        /** A poll activates any entity without running a handler, even on earlier releases. Its answer does not matter. */
        private <E extends Entity<E>> void keepActive(Singleton<E> singleton) {
            platform.scheduleAsHeartbeat(() -> timer.accept(POLL_INTERVAL, () -> keepActive(singleton)));
            PollTarget target = (PollTarget) entities.entity(singleton.type(), singleton.id());
            Object unused = target.poll(WatchKey.NO_QUERY, WatchKey.KEEP_ACTIVE, POLL_TIMEOUT);
        }

        private <E extends Entity<E>> void start(Schedule<E> schedule, String typeName) {
            timer.accept(
                    Duration.ZERO,
                    () -> advance(
                            schedule.name(),
                            ScheduleEntity.Advance.of(
                                    schedule, typeName, entities.entity(schedule.type(), schedule.id())),
                            0));
        }

        private void advance(String name, ScheduleEntity.Advance call, long failures) {
            Object unused = entities.entity(ScheduleEntity.class, name)
                    .ask(call)
                    .whenComplete((nextMillis, failure) -> {
                        if (failure == null && nextMillis > platform.currentTimeMillis()) {
                            advanceAt(nextMillis, name, call);
                            return;
                        }
                        if (failure != null && failures == FAILURES_BEFORE_WARNING) {
                            LOG.warn(
                                    "Failed to run the schedule [{}] as this node declares it; retrying: {}",
                                    name,
                                    failure.toString());
                        }
                        // Without a failure, this node's clock is ahead of the owner's.
                        timer.accept(RETRY_DELAY, () -> advance(name, call, failure == null ? 0 : failures + 1));
                    });
        }

        /** Looks at the wall clock now and then, because it can be set. */
        private void advanceAt(long dueMillis, String name, ScheduleEntity.Advance call) {
            Duration left = Duration.ofMillis(dueMillis - platform.currentTimeMillis());
            if (left.isNegative() || left.isZero()) {
                advance(name, call, 0);
            } else {
                timer.accept(
                        Collections.min(List.of(left, platform.clockCheckInterval())),
                        () -> advanceAt(dueMillis, name, call));
            }
        }
    }
}
