package dev.muster.runtime.consumer;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.testkit.simulation.SimulatedCluster;
import dev.muster.sharding.testkit.simulation.SimulatedEventLog;
import dev.muster.sharding.testkit.simulation.SimulatedEventLog.Element;
import dev.muster.sharding.testkit.simulation.SimulatedEventLog.Selection;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The consumers of one release in a simulation. Each simulated node runs them with the production {@link Consumers}.
 * This class adds their events to the trace, injects lost results, and follows how far each share has come.
 *
 * <p>A real node activates all shares when it starts. Here a share is activated once its stripe has an entry, which
 * keeps runs and traces short. The test's node sends that request, because it never crashes. Not thread safe.
 */
public final class SimulatedConsumers {
    private final List<ConsumerDefinition<?>> definitions;
    private final Map<SimulatedNode, Consumers> startingNodes = new HashMap<>();
    private final Map<SimulatedConsumerHost, Consumers> startedNodes = new LinkedHashMap<>();
    private final Map<ShareId, Progress> activatedShares = new LinkedHashMap<>();
    /** The position of the latest event that each share may have handled in this run. */
    private final Map<ShareId, Long> highestOffered = new HashMap<>();

    private @Nullable SimulatedConsumerHost testHost;

    /** The events of a share, and the position up to which it has handled them. */
    private static final class Progress {
        final Selection events;
        long handledOrdinal;

        Progress(Selection events) {
            this.events = events;
        }
    }

    public SimulatedConsumers(List<ConsumerDefinition<?>> definitions) {
        this.definitions = List.copyOf(definitions);
    }

    /** Returns whether the type is that of the shares, which always wait for their next event. */
    public static boolean isShareType(String typeName) {
        return typeName.equals(ConsumerShare.TYPE_NAME);
    }

    /** Returns the internal entity types that run the consumers on a node that is starting. */
    public List<EntityType<?>> entityTypes(SimulatedNode node) {
        if (definitions.isEmpty()) {
            return List.of();
        }
        List<ConsumerDefinition<?>> observed = new ArrayList<>();
        definitions.forEach(definition -> observed.add(observe(definition, node.cluster())));
        Consumers consumers = new Consumers(observed);
        startingNodes.put(node, consumers);
        return consumers.entityTypes();
    }

    private <V> ConsumerDefinition<V> observe(ConsumerDefinition<V> definition, SimulatedCluster cluster) {
        return new ConsumerDefinition<>(
                definition.name(),
                definition.entityClass(),
                definition.sendsMessages(),
                definition.handlesErasures(),
                (host, executor) ->
                        new ObservedTarget<>(definition.targetFactory().apply(host, executor), cluster, executor));
    }

    public void onNodeStarted(SimulatedNode node) {
        Consumers consumers = startingNodes.remove(node);
        if (consumers == null) {
            return;
        }
        SimulatedConsumerHost host = new SimulatedConsumerHost(node);
        consumers.attach(host);
        startedNodes.keySet().removeIf(earlier -> !earlier.isRunning());
        startedNodes.put(host, consumers);
        if (testHost == null) {
            testHost = new SimulatedConsumerHost(node.cluster().testNode());
            for (ConsumerDefinition<?> definition : definitions) {
                activateSharesOnDemand(definition, testHost, node.cluster());
            }
        }
    }

    private void activateSharesOnDemand(
            ConsumerDefinition<?> definition, SimulatedConsumerHost host, SimulatedCluster cluster) {
        String typeName = host.storedName(definition.entityClass());
        String consumerKey = ShareId.consumerKey(definition.name(), typeName);
        Selection wholeType = new Selection(typeName, id -> true, true);
        for (Element stored : host.eventLog().elementsAfter(wholeType, 0)) {
            // The consumer of an earlier release may have handled it.
            highestOffered.put(
                    new ShareId(consumerKey, SimulatedConsumerHost.shareIndexOf(stored.persistenceId())),
                    stored.ordinal());
            activateShareOf(stored.persistenceId(), definition, typeName, host);
        }
        cluster.store().addJournalListener(persistenceId -> {
            if (host.isRunning() && wholeType.contains(persistenceId)) {
                activateShareOf(persistenceId, definition, typeName, host);
            }
        });
    }

    private void activateShareOf(
            String persistenceId, ConsumerDefinition<?> definition, String typeName, ConsumerHost host) {
        String consumerKey = ShareId.consumerKey(definition.name(), typeName);
        ShareId shareId = new ShareId(consumerKey, SimulatedConsumerHost.shareIndexOf(persistenceId));
        if (!activatedShares.containsKey(shareId)) {
            activatedShares.put(
                    shareId,
                    new Progress(SimulatedConsumerHost.stripeOf(typeName, shareId, definition.handlesErasures())));
            Consumers.activateWithRetry(host, shareId);
        }
    }

    /** Describes each share that has not caught up, with its failure if it has one. */
    public List<String> describeUnfinishedWork() {
        List<String> descriptions = new ArrayList<>();
        activatedShares.forEach((shareId, progress) -> {
            if (startedNodes.keySet().stream().noneMatch(host -> host.isWaitingForEvents(shareId))) {
                descriptions.add(describe(shareId, progress));
            }
        });
        return descriptions;
    }

    private String describe(ShareId shareId, Progress progress) {
        List<Element> unhandled = eventLog().elementsAfter(progress.events, progress.handledOrdinal);
        String state = unhandled.isEmpty()
                ? " has not resumed its share " + shareId.index()
                : " has not handled the " + (unhandled.get(0).isErasure() ? "erasure" : "event") + " ["
                        + SimulatedConsumerHost.toEvent(unhandled.get(0)).key() + "]";
        Optional<String> failure = startedNodes.entrySet().stream()
                .filter(started -> started.getKey().isRunning())
                .flatMap(started -> started.getValue().findFailure(shareId).stream())
                .findFirst();
        return SimulatedConsumerHost.labelOf(shareId)
                + state
                + failure.map(reason -> ". " + reason).orElse("");
    }

    private SimulatedEventLog eventLog() {
        return Objects.requireNonNull(testHost).eventLog();
    }

    /** A consumer's production target, with tracing and faults around it. */
    private final class ObservedTarget<V> implements ConsumerTarget<V> {
        private final ConsumerTarget<V> target;
        private final SimulatedCluster cluster;
        private final Executor executor;

        ObservedTarget(ConsumerTarget<V> target, SimulatedCluster cluster, Executor executor) {
            this.target = target;
            this.cluster = cluster;
            this.executor = executor;
        }

        @Override
        public CompletionStage<EventOffset> readStartOffset(ShareId shareId, EventOffset stored, BatchControl control) {
            return target.readStartOffset(shareId, stored, control).thenApply(start -> {
                requireOffsetOfThisRun(shareId, start);
                recordProgress(shareId, start);
                return start;
            });
        }

        /** Detects a database that an earlier run has used, whose offsets would make the share skip events. */
        private void requireOffsetOfThisRun(ShareId shareId, EventOffset start) {
            long ordinal = SimulatedConsumerHost.ordinalOf(start);
            if (ordinal < 0 || ordinal > highestOffered.getOrDefault(shareId, 0L)) {
                throw new IllegalStateException("its database contains the offset [" + start.text()
                        + "] of another run; give each ApplicationKit and each seed an empty database");
            }
        }

        @Override
        public CompletionStage<?> replaceOffset(
                ShareId shareId, EventOffset from, EventOffset to, BatchControl control) {
            return target.replaceOffset(shareId, from, to, control);
        }

        /**
         * Losing a result is safe for every target, because it has the same effect as a crash before the offset is
         * stored. A function is called again, and the other targets recognize the event.
         */
        @Override
        public CompletionStage<BatchOutcome> handleBatch(EventBatch<V> batch) {
            highestOffered.merge(
                    batch.shareId(),
                    SimulatedConsumerHost.ordinalOf(
                            batch.offsetAfter(batch.events().size())),
                    Math::max);
            boolean losesResult = false;
            int count = 0;
            while (count < batch.events().size() && !losesResult) {
                losesResult = cluster.faults()
                        .strikes(InjectedFault.LOST_CALL_RESULT, batch.shareId().entityId());
                count++;
            }
            int lostIndex = losesResult ? count - 1 : Integer.MAX_VALUE;
            // The executor reports a stage that another thread has completed.
            return target.handleBatch(batch.takeFirst(count))
                    .thenApplyAsync(outcome -> onHandled(batch, outcome, lostIndex), executor);
        }

        private BatchOutcome onHandled(EventBatch<V> batch, BatchOutcome outcome, int lostIndex) {
            String label = SimulatedConsumerHost.labelOf(batch.shareId());
            int count = outcome.handledCount();
            for (EntityEvent<V> event : batch.events().subList(0, count)) {
                cluster.trace().addNote(label, () -> "has handled " + describeEvent(event));
            }
            Throwable failure = outcome.failure();
            if (failure != null && count < batch.events().size()) {
                EntityEvent<V> event = batch.events().get(count);
                cluster.trace()
                        .addNote(
                                label,
                                () -> "fails to handle " + describeEvent(event) + ": "
                                        + ConsumerFailures.describe(failure));
            }
            if (count > lostIndex) {
                cluster.trace().addFault(label, () -> "the last call appears to have failed");
                recordProgress(batch.shareId(), batch.offsetAfter(lostIndex));
                return batch.toOutcome(lostIndex, new IOException("injected fault: the connection was reset"));
            }
            recordProgress(batch.shareId(), batch.offsetAfter(count));
            return outcome;
        }

        private static String describeEvent(EntityEvent<?> event) {
            if (ErasureItems.isErasure(event)) {
                return "an erasure [" + event.key() + "]";
            }
            return (event.isGap() ? "a gap" : event.event()) + " [" + event.key() + "]";
        }

        private void recordProgress(ShareId shareId, EventOffset stored) {
            Progress progress = activatedShares.get(shareId);
            if (progress != null) {
                progress.handledOrdinal = SimulatedConsumerHost.ordinalOf(stored);
            }
        }

        @Override
        public CompletionStage<?> storeAsHandled(EventBatch<?> batch) {
            return target.storeAsHandled(batch)
                    .thenRunAsync(
                            () -> recordProgress(
                                    batch.shareId(),
                                    batch.offsetAfter(batch.events().size())),
                            executor);
        }

        @Override
        public int maxBatchSize() {
            return target.maxBatchSize();
        }

        @Override
        public void release(ShareId shareId) {
            target.release(shareId);
        }

        @Override
        public CompletionStage<?> endRun(String consumerKey) {
            return target.endRun(consumerKey);
        }
    }
}
