package dev.muster.sharding.bridge.startup;

import dev.muster.entities.delivery.WakeupScheduleActor;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.shard.OverdueWork;
import dev.muster.entities.shard.ShardHost;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.membership.threads.PerSystemExtensionId;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.bridge.StoredEntityInspectors;
import dev.muster.sharding.bridge.StoredWorkflow;
import dev.muster.sharding.cluster.placement.ShardId;
import dev.muster.workflows.runner.StuckWorkflows;
import dev.muster.workflows.runner.WorkflowEnvironment;
import dev.muster.workflows.runner.WorkflowType;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * Finds the problems that a shard had before it came to this node. The lists of stuck workflows and overdue messages
 * are in memory, and an entity enters them only at its next attempt, so an empty list of a new shard proves nothing.
 *
 * <p>The first report that is requested therefore checks each shard once against the store. Failing work always has a
 * wake-up within its longest backoff, so the check reads only the entities that the shard is about to wake anyway. It
 * activates none. A stuck workflow is listed at once. The failures of messages and reminders are not stored, so a shard
 * with an old one remains unknown until its next attempt. The check is repeated if the list of stuck workflows has
 * been full. Thread safe.
 */
public final class InheritedWork implements Extension {
    private static final Logger LOG = OneLineLogger.of(InheritedWork.class);
    private static final PerSystemExtensionId<InheritedWork> ID = new PerSystemExtensionId<>(InheritedWork::new);

    /** Covers the longest backoff of an outbox message or a reminder, and the difference between two clocks. */
    private static final Duration DELIVERY_HORIZON = Duration.ofMinutes(2);

    /** A message or reminder that was younger when its shard arrived is attempted again before it is overdue. */
    private static final Duration MIN_INHERITED_AGE = Duration.ofSeconds(30);

    /** The time that an attempt gets to fail after it has become due. */
    private static final Duration ATTEMPT_TIME = Duration.ofSeconds(5);

    private final ActorSystem system;
    private final OverdueWork overdue;

    /** For each checked shard, the entities whose next attempt is awaited, and until when in epoch milliseconds. */
    private final Map<ShardHost, Map<String, Long>> awaitedByShard = Collections.synchronizedMap(new WeakHashMap<>());

    @GuardedBy("this")
    private CompletableFuture<Boolean> latestCheck = CompletableFuture.completedFuture(true);

    /**
     * A shard of a persistent type that runs on this node.
     *
     * @param isKnown whether this node's lists contain all of its problems
     */
    public record HostedShard(String type, int number, boolean isKnown) {}

    private InheritedWork(ActorSystem system) {
        this.system = system;
        this.overdue = OverdueWork.of(system);
    }

    public static InheritedWork of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Checks the new shards in the background. The result is false if a read failed; the next call repeats it. */
    public synchronized CompletableFuture<Boolean> check(Supplier<StoreView> views) {
        if (latestCheck.isDone()
                && findPersistentShards().stream()
                        .anyMatch(shard -> registryOf(shard).takeOverflow())) {
            awaitedByShard.keySet().removeIf(ShardHost::hasProcesses);
        }
        if (latestCheck.isDone() && !findUnchecked().isEmpty()) {
            latestCheck = CompletableFuture.supplyAsync(
                    () -> checkAll(new StoreScanner(views, Duration.ZERO)),
                    task -> NodeThreads.of(system)
                            .newThread("muster-inherited-work", task)
                            .start());
        }
        return latestCheck.exceptionally(failure -> false);
    }

    public List<HostedShard> listShards() {
        return findPersistentShards().stream()
                .map(shard -> new HostedShard(typeOf(shard).typeName(), numberOf(shard), isKnown(shard)))
                .toList();
    }

    /** Finds out whether a shard may have work in the store, whether or not it runs anywhere. */
    public CompletableFuture<Boolean> mayHaveWork(String type, int shard) {
        return WakeupScheduleActor.isStored(system, type, shard);
    }

    private boolean isKnown(ShardHost shard) {
        Map<String, Long> awaited = awaitedByShard.get(shard);
        long nowMillis = System.currentTimeMillis();
        return awaited != null
                && awaited.entrySet().stream()
                        .allMatch(entry -> entry.getValue() <= nowMillis || shard.hasFailedAttempt(entry.getKey()));
    }

    private List<ShardHost> findPersistentShards() {
        return overdue.shards().stream()
                .filter(shard -> typeOf(shard).protocol().isPersistent())
                .toList();
    }

    private List<ShardHost> findUnchecked() {
        return findPersistentShards().stream()
                .filter(shard -> !awaitedByShard.containsKey(shard))
                .toList();
    }

    private boolean checkAll(StoreScanner scanner) {
        boolean isComplete = true;
        for (ShardHost shard : findUnchecked()) {
            try {
                awaitedByShard.put(shard, checkShard(scanner, shard));
            } catch (RuntimeException failed) { // The reports name the shard, and the store logs its outage.
                LOG.debug(
                        "Failed to read the stored work of a shard of [{}]",
                        typeOf(shard).typeName(),
                        failed);
                isComplete = false;
            }
        }
        return isComplete;
    }

    private Map<String, Long> checkShard(StoreScanner scanner, ShardHost shard) {
        EntityTypeContext type = typeOf(shard);
        long nowMillis = System.currentTimeMillis();
        boolean isRecent = nowMillis - shard.startedAtMillis() < DELIVERY_HORIZON.toMillis();
        Map<String, Long> awaited = new HashMap<>();
        if (!isRecent && !shard.hasProcesses()) {
            return awaited;
        }
        scanner.readWakeupSchedule(type.typeName(), numberOf(shard)).forEach((id, wakeupMillis) -> {
            Duration delay = Duration.ofMillis(Math.max(0, wakeupMillis - nowMillis));
            if (type.protocol().process() instanceof WorkflowType workflow
                    && delay.compareTo(workflow.longestBackoff().plus(DELIVERY_HORIZON)) <= 0) {
                listIfStuck(scanner, shard, workflow, id, delay);
            }
            if (isRecent && delay.compareTo(DELIVERY_HORIZON) <= 0 && hasOldWork(scanner, shard, id)) {
                awaited.put(id, Math.max(shard.startedAtMillis(), wakeupMillis) + ATTEMPT_TIME.toMillis());
            }
        });
        return awaited;
    }

    private static boolean hasOldWork(StoreScanner scanner, ShardHost shard, String id) {
        PendingWork work = scanner.readPendingWork(typeOf(shard).protocol().schema(), id);
        long oldMillis = shard.startedAtMillis() - MIN_INHERITED_AGE.toMillis();
        return work.messages().stream().anyMatch(message -> message.number() / 1000 < oldMillis)
                || work.reminders().stream().anyMatch(reminder -> reminder.dueMillis() < oldMillis);
    }

    private void listIfStuck(StoreScanner scanner, ShardHost shard, WorkflowType workflow, String id, Duration delay) {
        EntityName name = new EntityName(typeOf(shard).typeName(), id);
        Optional<WorkflowStatus> stuck = readIfStuck(scanner, workflow, name);
        StuckWorkflows registry = registryOf(shard);
        if (stuck.isEmpty()
                || !registry.addIfAbsent(name, stuck.get(), Instant.now(), delay.plus(workflow.longestBackoff()))) {
            return;
        }
        // A repair, or the stop of the shard, may have found no entry to remove since the read.
        boolean isConfirmed = false;
        try {
            isConfirmed = readIfStuck(scanner, workflow, name).isPresent()
                    && overdue.shards().contains(shard);
        } finally {
            if (!isConfirmed) {
                registry.removeUnlessRenewed(name, stuck.get());
            }
        }
    }

    private Optional<WorkflowStatus> readIfStuck(StoreScanner scanner, WorkflowType workflow, EntityName name) {
        return scanner.readState(TypeStorage.persistenceIdOf(name.type(), name.id()))
                .flatMap(stored -> StoredWorkflow.decode(
                        StoredEntityInspectors.of(system).forType(name.type()),
                        workflow.steps()::contains,
                        name.id(),
                        stored))
                .map(StoredWorkflow::status)
                .filter(status -> status.phase() == WorkflowStatus.Phase.STUCK);
    }

    private static StuckWorkflows registryOf(ShardHost shard) {
        return ((WorkflowEnvironment) typeOf(shard).environment()).stuckWorkflows();
    }

    private static EntityTypeContext typeOf(ShardHost shard) {
        return shard.entities().typeContext();
    }

    private static int numberOf(ShardHost shard) {
        return ShardId.parse(shard.ownerActor().path().name()).number();
    }
}
