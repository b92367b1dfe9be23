package dev.muster.runtime.schedule;

import com.typesafe.config.Config;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.SuspendedSenders;
import dev.muster.entities.foundation.request.WatchKey;
import dev.muster.entities.foundation.subscription.PollTarget;
import dev.muster.entities.foundation.subscription.TopicEntity;
import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.spi.WorkflowStart;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.feature.NodeFeature;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.ProtocolTable;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.bridge.EntityTypeAccess;
import dev.muster.sharding.cluster.release.ApplicationStart;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Runs the singletons and schedules that an application declares. Every node that declares one keeps calling it, so
 * nothing has to be elected or handed over, and it ends with the last such node.
 */
public final class ScheduleFeature implements NodeFeature, SuspendedSenders {
    /** Below the three seconds for which a poll keeps its entity from being evicted. */
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

    /** A function that ignores its interrupt keeps its thread, so later occurrences need others. */
    private static final int MAX_THREADS_PER_SCHEDULE = 4;

    private final Schedules declared;
    private final ScheduleReports reports = new ScheduleReports();

    public ScheduleFeature(Schedules declared) {
        this.declared = declared;
        declared.schedules().forEach(schedule -> reports.register(schedule.name()));
    }

    @Override
    public List<EntityType<?>> entityTypes() {
        return declared.schedules().isEmpty()
                ? List.of()
                : List.of(EntityType.of(ScheduleEntity.class, () -> new ScheduleEntity(declared, reports)));
    }

    @Override
    public boolean contains(EntityName sender) {
        return sender.type().equals(ScheduleEntity.TYPE_NAME) && declared.find(sender.id()) == null;
    }

    @Override
    public void onMessagesFound(EntityName sender, int count) {
        reports.onSuspended(sender.id(), count);
    }

    @Override
    public List<String> configure(Config config, List<EntityType<?>> hosted, ProtocolTable protocol) {
        declared.singletons()
                .forEach(
                        singleton -> requireHosted("the singleton [" + singleton.id() + "]", singleton.type(), hosted));
        for (Schedule<?> schedule : declared.schedules()) {
            String subject = "the schedule [" + schedule.name() + "]";
            String typeName = typeNameOf(schedule);
            if (hosted.stream()
                    .allMatch(type -> type.type() == ScheduleEntity.class || type.type() == TopicEntity.class)) {
                throw new StartFailure(
                        subject + " would turn this call-only member into a host; declare it on the hosts");
            }
            if (!schedule.allowsBacklog() && !ScheduleEntity.isStored(schedule.type())) {
                throw new StartFailure(subject + " is declared withoutBacklog(), but " + typeName
                        + " stores nothing, so two runs could overlap after a restart or a move; make the job a"
                        + " workflow or a stored entity");
            }
            Schedule.Job<?> fixed = schedule.fixedJob();
            if (fixed != null && fixed.request() instanceof WorkflowStart<?>) {
                throw new StartFailure(subject + " always starts the workflow [" + fixed.id()
                        + "], which runs only once; use CronSchedule.of(...) to give each occurrence its own id");
            }
            try {
                if (fixed != null) {
                    EntityTypeAccess.protocolOf(protocol, typeName).encodeRequest(fixed.request());
                }
            } catch (UnserializableMessage e) {
                throw new StartFailure(subject + " cannot send its request: " + e.getMessage(), e);
            }
        }
        return List.of();
    }

    private String typeNameOf(Schedule<?> schedule) {
        return requireHosted("the schedule [" + schedule.name() + "]", schedule.type(), declared.types())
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
        ScheduleDriver.Host host = new ScheduleDriver.Host(
                node.sharding()::entity,
                Platform.of(node.system()),
                (delay, task) -> threads.delayedUnlessClosed(delay).execute(() -> {
                    if (!isStopping.get()) {
                        task.run();
                    }
                }));
        Function<String, Function<Runnable, Future<?>>> functionThreads = name -> {
            ExecutorService pool =
                    threads.newFixedPool(threads.numbered("muster-schedule-" + name), MAX_THREADS_PER_SCHEDULE, 1);
            return pool::submit;
        };
        hooks.closeLast().accept(() -> isStopping.set(true));
        hooks.metrics().add(reports::addMetrics);
        hooks.whenJoined().add(() -> {
            Object unused =
                    ApplicationStart.of(node.system()).whenComplete().thenRun(() -> start(host, functionThreads));
        });
    }

    /** Starts the singletons and schedules on a node of a test kit. */
    public void start(SimulatedNode node) {
        ScheduleDriver.Host host = new ScheduleDriver.Host(
                node::entity,
                node.cluster().scheduler(),
                (delay, task) -> node.cluster()
                        .scheduler()
                        .runAfter(delay.toNanos(), () -> node.executor().execute(task)));
        start(host, name -> task -> CompletableFuture.runAsync(task, node.executor()));
    }

    private void start(ScheduleDriver.Host host, Function<String, Function<Runnable, Future<?>>> functionThreads) {
        declared.singletons()
                .forEach(singleton -> host.timer().accept(Duration.ZERO, () -> keepActive(host, singleton)));
        for (Schedule<?> schedule : declared.schedules()) {
            new ScheduleDriver<>(schedule, typeNameOf(schedule), host, functionThreads.apply(schedule.name()), reports)
                    .start();
        }
    }

    /** A poll activates any entity without running a handler. Its answer does not matter. */
    private static <E extends Entity<E>> void keepActive(ScheduleDriver.Host host, Singleton<E> singleton) {
        host.platform()
                .scheduleAsHeartbeat(() -> host.timer().accept(POLL_INTERVAL, () -> keepActive(host, singleton)));
        PollTarget target = (PollTarget) host.entities().entity(singleton.type(), singleton.id());
        Object unused = target.poll(WatchKey.NO_QUERY, RequestContext.empty(), WatchKey.KEEP_ACTIVE, POLL_TIMEOUT);
    }
}
