package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryState;
import dev.muster.entities.delivery.Outbox;
import dev.muster.entities.delivery.Reminders;
import dev.muster.entities.entity.Activation;
import dev.muster.entities.entity.EntityTypeContext;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.workflows.runner.WorkflowReminders;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.FanOutState;
import dev.muster.workflows.saga.ParentLink;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.WorkflowState;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the work in a simulation that is still under way, and runs the simulation until there is none. It reads
 * outboxes, reminders and workflows from the store, so it also finds work that no node is going to wake up for. Not
 * thread safe.
 */
public final class UnfinishedWork {
    /** How long the work may stay unchanged before it counts as unable to finish. It exceeds every built-in backoff. */
    static final Duration PATIENCE = Duration.ofHours(1);

    /** How often the work may change before the application counts as endlessly creating more. */
    static final int MAX_CHANGES = 10_000;

    /** A pause or deadline that ends later than this after the start counts as never ending. */
    private static final long HORIZON_MILLIS =
            VirtualScheduler.START.plus(Duration.ofDays(200 * 365)).toEpochMilli();

    private static final Duration MAX_POLL_INTERVAL = Duration.ofDays(365);
    private static final Duration FIRST_POLL_INTERVAL = Duration.ofMillis(50);

    private final SimulatedCluster cluster;
    private final SortedSet<String> descriptions = new TreeSet<>();
    /** The last failure for some descriptions. It is kept apart, because a message that changes is not progress. */
    private final Map<String, String> lastFailures = new HashMap<>();
    /** The time of the latest pause, timeout or retry that a workflow is waiting for. */
    private long waitsUntilMillis;

    /** By persistence id. Successive inspections share it, because few entities change between them. */
    private final Map<String, Content> contents;

    private record Content(
            long changeCount,
            DeliveryState delivery,
            @Nullable Object workflowState) {}

    private UnfinishedWork(SimulatedCluster cluster, Map<String, Content> contents) {
        this.cluster = cluster;
        this.contents = contents;
        if (cluster.isAnyNodeFaulty() || cluster.latencies().isAnythingInFlight()) {
            descriptions.add("messages or store operations are in flight");
        }
        cluster.testNodes().forEach(node -> descriptions.addAll(node.describePendingAsks()));
        cluster.runningNodes().forEach(this::inspectMemory);
        cluster.subscribingNodes().forEach(node -> inspectPolls(node.openPolls()));
        cluster.testNode().gateways().forEach(gateway -> inspectStore(gateway.typeContext()));
        descriptions.addAll(cluster.application().describeUnfinishedWork());
    }

    /** Describes the work that is under way now. */
    public static List<String> describe(SimulatedCluster cluster) {
        return new UnfinishedWork(cluster, new HashMap<>()).describeWithFailures();
    }

    private List<String> describeWithFailures() {
        return descriptions.stream()
                .map(work -> lastFailures.containsKey(work) ? work + ". Last failure: " + lastFailures.get(work) : work)
                .toList();
    }

    /** Advances virtual time until all work has finished or stopped changing, and describes the work that is left. */
    public static List<String> settle(SimulatedCluster cluster) {
        VirtualScheduler scheduler = cluster.scheduler();
        scheduler.advance(Duration.ZERO);
        UnfinishedWork work = new UnfinishedWork(cluster, new HashMap<>());
        for (int changes = 0; changes < MAX_CHANGES && !work.descriptions.isEmpty(); changes++) {
            UnfinishedWork next = work.runUntilChanged();
            if (next == null) {
                return describe(cluster);
            }
            work = next;
        }
        return work.describeWithFailures();
    }

    /** Returns the work once some of this work has finished, or null if none ever does. Polls at growing intervals. */
    private @Nullable UnfinishedWork runUntilChanged() {
        VirtualScheduler scheduler = cluster.scheduler();
        Instant end = Instant.ofEpochMilli(Math.max(scheduler.currentTimeMillis(), waitsUntilMillis))
                .plus(PATIENCE);
        for (Duration interval = FIRST_POLL_INTERVAL;
                scheduler.now().isBefore(end);
                interval = interval.multipliedBy(3).dividedBy(2)) {
            scheduler.advance(
                    Collections.min(List.of(interval, MAX_POLL_INTERVAL, Duration.between(scheduler.now(), end))));
            UnfinishedWork current = new UnfinishedWork(cluster, contents);
            if (!current.descriptions.containsAll(descriptions)) {
                return current;
            }
        }
        return null;
    }

    private void inspectPolls(OpenPolls polls) {
        for (EntityName source : polls.findLaggingSources()) {
            String description = "the subscribers of " + source.type() + " [" + source.id() + "] have not caught up";
            descriptions.add(description);
            String failure = polls.findRecentFailure(source);
            if (failure != null) {
                lastFailures.put(description, failure);
            }
        }
    }

    private void inspectMemory(SimulatedNode node) {
        for (SimulatedShard shard : node.startedShards()) {
            descriptions.addAll(shard.describeDetachedPipes().stream().toList());
        }
        descriptions.addAll(node.describePendingAsks());
        for (SimulatedShard shard : node.startedShards()) {
            if (shard.isHandingOff()) {
                descriptions.add("a shard of " + node.name() + " is being handed off");
            }
            for (Activation activation : shard.activations()) {
                if (activation.hasTellsAwaitingStore()) {
                    descriptions.add(activation.label() + " has tells that wait for the store");
                }
                EntityBehavior behavior = activation.currentBehavior();
                if (behavior != null
                        && behavior.hasPendingPipes()
                        && !cluster.application().isAlwaysWaiting(activation.entityType())) {
                    descriptions.add(activation.label()
                            + " waits for a stage that has not completed. The kit does not wait for other threads");
                }
            }
        }
    }

    private void inspectStore(EntityTypeContext typeContext) {
        for (String persistenceId :
                List.copyOf(cluster.store().dataOfType(typeContext.typeName()).keySet())) {
            String id = SimulatedStore.entityOf(persistenceId).id();
            String label = typeContext.typeName() + " [" + id + "]";
            long changeCount = cluster.store().dataOf(persistenceId).changeCount();
            Content content = contents.get(persistenceId);
            if (content == null || content.changeCount() != changeCount) {
                StoredEntity entity = new StoredEntity(cluster.store(), typeContext, id);
                boolean isWorkflow = !typeContext.protocol().steps().isEmpty();
                content = new Content(changeCount, entity.deliveryState(), isWorkflow ? entity.state() : null);
                contents.put(persistenceId, content);
            }
            DeliveryState delivery = content.delivery();
            Outbox outbox = delivery.outbox();
            Reminders stored = delivery.reminders();
            Collection<Reminder> reminders = stored == null ? List.of() : stored.all();
            if (outbox != null
                    && !cluster.application().suspendedSenders().contains(SimulatedStore.entityOf(persistenceId))) {
                outbox.unsettledMessages()
                        .forEach(message -> descriptions.add(label + " waits for "
                                + (message.isCall()
                                        ? "a service to answer the call "
                                        : message.to().type() + " ["
                                                + message.to().id() + "] to handle the outbox message ")
                                + message.message().name() + " number " + message.number()));
            }
            for (Reminder reminder : reminders) {
                if (reminder.dueMillis() <= cluster.scheduler().currentTimeMillis()) {
                    descriptions.add(label + " has not handled its reminder [" + reminder.name()
                            + "], which was due at " + Instant.ofEpochMilli(reminder.dueMillis()));
                }
            }
            if (content.workflowState() instanceof WorkflowState<?> workflow) {
                inspectWorkflow(label, workflow, reminders);
            }
        }
    }

    /** Each of a step's limited attempts changes the text, and so counts as progress. Unlimited retries do not. */
    private static String describeFailures(SagaProgress progress) {
        if (progress.failures() == 0) {
            return "";
        }
        return progress.isStuck() || progress.phase() == SagaPhase.UNDOING
                ? ", which keeps failing"
                : ", where attempt " + progress.failures() + " has failed";
    }

    private static String describeActivity(SagaProgress progress, String childType) {
        if (progress.isStuck()) {
            return "is STUCK";
        }
        if (!childType.isEmpty() && progress.awaited() == AwaitedInput.ANSWER) {
            return "waits for its child " + childType;
        }
        return switch (progress.awaited()) {
            case VALUE -> "waits for a signal";
            case TIME -> "pauses";
            case NONE, ANSWER, CALL, RETRY -> progress.phase() == SagaPhase.UNDOING ? "is compensating" : "is running";
        };
    }

    /** The text names the branch and the pass, so that the end of either counts as progress. */
    private void addStep(String workflow, SagaProgress progress, int pass, String childType) {
        String description = workflow + " " + describeActivity(progress, childType) + " at the step [" + progress.step()
                + "]" + (pass == 1 ? "" : " in pass " + pass) + describeFailures(progress);
        descriptions.add(description);
        if (!progress.trouble().isEmpty()) {
            lastFailures.put(description, progress.trouble());
        }
    }

    private void inspectWorkflow(String label, WorkflowState<?> workflow, Collection<Reminder> reminders) {
        SagaProgress progress = workflow.progress();
        if (progress.isFinished() || progress.phase() == SagaPhase.NEW) {
            return;
        }
        ParentLink parent = workflow.flowOrEmpty().parent();
        String subject = parent == null ? label : label + ", a child of " + parent.type() + " [" + parent.id() + "],";
        int pass = workflow.flowOrEmpty().passOf(progress.step());
        FanOutState fanOut = workflow.activeFanOut();
        if (fanOut == null) {
            addStep(subject, progress, pass, "");
        } else {
            fanOut.active().forEach(branch -> addStep(subject, branch.progress(), pass, branch.childType()));
        }
        for (Reminder reminder : reminders) {
            if (reminder.dueMillis() > HORIZON_MILLIS) {
                continue;
            }
            // While a workflow waits for a signal, its wake-up only repeats, but its deadline ends the wait.
            if (progress.awaited() != AwaitedInput.VALUE
                    || reminder.name().equals(WorkflowReminders.DEADLINE_REMINDER)) {
                waitsUntilMillis = Math.max(waitsUntilMillis, reminder.dueMillis());
            }
        }
    }
}
