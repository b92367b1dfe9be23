package dev.muster.runtime.consumer;

import dev.muster.entities.foundation.threads.Platform;
import dev.muster.entityapi.protocol.DeletionHold;
import dev.muster.membership.risk.Risk;
import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.EventOffset;
import dev.muster.persistence.reading.ConsumerLog;
import dev.muster.persistence.reading.StoreReader.EventPage;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.testkit.simulation.SimulatedEventLog;
import dev.muster.sharding.testkit.simulation.SimulatedEventLog.Element;
import dev.muster.sharding.testkit.simulation.SimulatedEventLog.Selection;
import dev.muster.sharding.testkit.simulation.SimulatedNode;
import dev.muster.sharding.testkit.simulation.StoredEntity;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs consumers on one incarnation of a simulated node. Shares always use {@link ShareLayout#STRIPES} without a vote,
 * because the election serves old offsets, which are not simulated. Not thread safe.
 */
final class SimulatedConsumerHost implements ConsumerHost {
    private final SimulatedNode node;
    private final SimulatedNode testNodeOfRelease;
    private final SimulatedEventLog eventLog;
    private final Map<ShareId, SimulatedEventLog.Reader> readers = new HashMap<>();

    SimulatedConsumerHost(SimulatedNode node) {
        this.node = node;
        this.testNodeOfRelease = node.cluster().testNode();
        this.eventLog = new SimulatedEventLog(node);
    }

    /** Returns a consumer's name in traces and reports. */
    static String labelOf(ShareId shareId) {
        return "consumer ["
                + shareId.consumerKey().substring(0, shareId.consumerKey().indexOf('|')) + "]";
    }

    static Selection stripeOf(String typeName, ShareId shareId, boolean includesErasures) {
        return new Selection(typeName, id -> shareIndexOf(id) == shareId.index(), includesErasures);
    }

    static int shareIndexOf(String persistenceId) {
        return ShareLayout.STRIPES.shareOf(persistenceId);
    }

    /** Returns the position in the log of a share's stored offset, or -1 if no simulation has written it. */
    static long ordinalOf(EventOffset stored) {
        if (ShareLayout.fromStoredOffset(stored) != ShareLayout.STRIPES) {
            return stored.equals(EventOffset.START) ? 0 : -1;
        }
        String text = ShareLayout.STRIPES.toLogOffset(stored).text();
        if (text.isEmpty()) {
            return 0;
        }
        return text.chars().allMatch(Character::isDigit) ? Long.parseLong(text) : -1;
    }

    static EntityEvent<Object> toEvent(Element element) {
        return new EntityEvent<>(
                element.persistenceId(),
                element.sequenceNr(),
                element.storedAt(),
                new EventOffset(Long.toString(element.ordinal())),
                element.isErasure() ? ConsumerLog.Erasure.INSTANCE : element.event());
    }

    SimulatedEventLog eventLog() {
        return eventLog;
    }

    /** Returns whether a share runs on this node and has handled all of its events. */
    boolean isWaitingForEvents(ShareId shareId) {
        SimulatedEventLog.Reader reader = readers.get(shareId);
        return reader != null && reader.isWaiting();
    }

    @Override
    public <E extends Entity<E>> EntityRef<E> entity(Class<E> type, String id) {
        return node.entity(type, id);
    }

    @Override
    public String clusterName() {
        return "kit";
    }

    @Override
    public Platform platform() {
        return node.cluster().scheduler();
    }

    /** The test's node outlives its release, but must then stop working for that release's consumers. */
    @Override
    public boolean isRunning() {
        return node.isRunning() && node.cluster().testNode().equals(testNodeOfRelease);
    }

    @Override
    public boolean hasLease() {
        return node.hasLease();
    }

    @Override
    public Executor newExecutor(String consumerName) {
        String description = "completed a stage of the consumer [" + consumerName + "]";
        return task ->
                node.cluster().runOnKitThread(description, () -> node.executor().execute(task));
    }

    @Override
    public LayoutElection newElection() {
        return LayoutElection.decided(ShareLayout.STRIPES);
    }

    @Override
    public boolean keepsRollback() {
        return false;
    }

    /** A simulation accepts every risk, because it has neither settings nor a way to reset a consumer. */
    @Override
    public void requireAccepted(Risk risk) {}

    @Override
    public boolean supportsErasures() {
        return true;
    }

    /** The duplicates of a simulation are injected faults, which must reach the consumer. */
    @Override
    public boolean repeatsEarlierEvents() {
        return false;
    }

    @Override
    public String storedName(Class<?> entityClass) {
        return eventLog.storedName(entityClass);
    }

    @Override
    public Object decodeEvent(Class<?> entityClass, String entityId, Object stored) {
        return eventLog.decodeEvent(entityClass, entityId, stored);
    }

    @Override
    public EventFeed openFeed(
            String typeName,
            ShareId shareId,
            @Nullable ShareLayout layout,
            EventOffset stored,
            boolean includesErasures,
            int maxBatchSize) {
        Selection selection = layout == null
                ? new Selection(typeName, id -> true, includesErasures)
                : stripeOf(typeName, shareId, includesErasures);
        SimulatedEventLog.Reader reader =
                eventLog.open(labelOf(shareId), shareId.entityId(), selection, ordinalOf(stored));
        readers.put(shareId, reader);
        return new EventFeed() {
            @Override
            public CompletionStage<List<EntityEvent<Object>>> nextBatch() {
                return reader.readBatch(layout == null ? 1 : maxBatchSize)
                        .thenApply(elements -> elements.stream()
                                .map(SimulatedConsumerHost::toEvent)
                                .toList());
            }

            @Override
            public void cancel() {
                reader.close();
            }
        };
    }

    @Override
    public DeletionHold deletionHoldOf(Class<?> entityClass) {
        return eventLog.deletionHoldOf(entityClass);
    }

    @Override
    public EventPage readEvents(String typeName, EventOffset after, Predicate<String> isWanted) {
        List<EntityEvent<Object>> events = eventLog
                .elementsAfter(
                        new Selection(typeName, id -> true, false),
                        after.equals(EventOffset.START) ? 0 : Long.parseLong(after.text()))
                .stream()
                .map(SimulatedConsumerHost::toEvent)
                .filter(event -> !event.isGap())
                .toList();
        return new EventPage(
                events, events.isEmpty() ? after : events.get(events.size() - 1).offset(), false);
    }

    @Override
    public ConsumerShare.OffsetState readState(ShareId shareId) {
        return (ConsumerShare.OffsetState)
                new StoredEntity(node.cluster().store(), node.typeContextOf(ConsumerShare.class), shareId.entityId())
                        .state();
    }

    @Override
    public void onShareHeld() {
        node.cluster().service(SomeShareHeld.class, SomeShareHeld::new);
    }

    /** Keeps checks whose result is known out of the traces. */
    @Override
    public boolean mayHaveHeldShares() {
        return node.cluster().findService(SomeShareHeld.class).isPresent();
    }

    private record SomeShareHeld() {}
}
