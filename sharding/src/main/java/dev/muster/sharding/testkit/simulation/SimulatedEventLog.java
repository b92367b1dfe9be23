package dev.muster.sharding.testkit.simulation;

import dev.muster.entities.storage.StoredDeliveryState;
import dev.muster.entityapi.protocol.DeletionHold;
import dev.muster.membership.store.InMemoryStore.Row;
import dev.muster.sharding.InjectedFault;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One node's access to the events in a {@link SimulatedStore}, under the rules of the real event logs. Events are read
 * in the order of their commits, and the last deleted event of an entity is replaced by a gap. Stored replies, messages
 * and reminders are not events. A reader that selects erasures gets them in place of the gaps that they cause.
 *
 * <p>A real log polls for new events. Here a commit wakes the readers up, so that idle time costs nothing. Not thread
 * safe.
 */
public final class SimulatedEventLog {
    private static final Duration MIN_POLL_DELAY = Duration.ofMillis(1);
    private static final Duration MAX_POLL_DELAY = Duration.ofMillis(100);

    private final SimulatedNode node;
    private final SimulatedCluster cluster;
    private final Set<Reader> waitingReaders = new LinkedHashSet<>();

    /**
     * An element of the log.
     *
     * @param ordinal its position in the log, which serves as an offset
     * @param event the event in its stored form, or null for a gap or an erasure
     */
    public record Element(
            long ordinal,
            String persistenceId,
            long sequenceNr,
            Instant storedAt,
            @Nullable Object event,
            boolean isErasure) {}

    /** The entities of one type whose persistence ids match a filter. */
    public record Selection(String typeName, Predicate<String> filter, boolean includesErasures) {
        public boolean contains(String persistenceId) {
            return persistenceId.startsWith(typeName + "|") && filter.test(persistenceId);
        }
    }

    public SimulatedEventLog(SimulatedNode node) {
        this.node = node;
        this.cluster = node.cluster();
        cluster.store().addJournalListener(this::onCommit);
    }

    /** Returns the name under which the events of an entity class are stored. */
    public String storedName(Class<?> type) {
        return node.typeNameOf(type);
    }

    public DeletionHold deletionHoldOf(Class<?> type) {
        return node.typeContextOf(type).rollout().deletionHold();
    }

    public Object decodeEvent(Class<?> type, String entityId, Object stored) {
        return node.typeContextOf(type).createStorage().readEvent(entityId, stored);
    }

    /** Returns the elements after a position, without latency or faults. */
    public List<Element> elementsAfter(Selection selection, long ordinal) {
        List<Element> elements = new ArrayList<>();
        cluster.store().dataOfType(selection.typeName()).forEach((id, data) -> {
            if (selection.filter().test(id)) {
                NavigableMap<Long, Row> erasures =
                        selection.includesErasures() ? data.erasures() : Collections.emptyNavigableMap();
                erasures.values().stream()
                        .filter(erasure -> erasure.ordinal() > ordinal)
                        .forEach(erasure -> elements.add(toElement(id, erasure, null, true)));
                data.lastDeletedEvent()
                        .filter(deleted ->
                                deleted.ordinal() > ordinal && erasures.higherKey(deleted.sequenceNr()) == null)
                        .ifPresent(deleted -> elements.add(toElement(id, deleted, null, false)));
                data.journal().descendingMap().values().stream()
                        .takeWhile(entry -> entry.ordinal() > ordinal)
                        .filter(entry -> !(entry.payload() instanceof StoredDeliveryState))
                        .forEach(entry -> elements.add(toElement(id, entry, entry.payload(), false)));
            }
        });
        elements.sort(Comparator.comparingLong(Element::ordinal));
        return elements;
    }

    private static Element toElement(String persistenceId, Row entry, @Nullable Object event, boolean isErasure) {
        Instant storedAt = Instant.ofEpochMilli(entry.storedAt().toEpochMilli()); // The precision of the real stores.
        return new Element(entry.ordinal(), persistenceId, entry.sequenceNr(), storedAt, event, isErasure);
    }

    /**
     * Opens a reader that starts after a position.
     *
     * @param participant the reader's name in the trace
     * @param subject identifies the reader among all others, for the seed's decisions
     */
    public Reader open(String participant, String subject, Selection selection, long ordinal) {
        return new Reader(participant, subject, selection, ordinal);
    }

    private void onCommit(String persistenceId) {
        if (node.isRunning()) {
            for (Reader reader : List.copyOf(waitingReaders)) {
                if (reader.selection.contains(persistenceId)) {
                    reader.readOrWait();
                }
            }
        }
    }

    /** Reads the log in batches, one at a time. */
    public final class Reader {
        private final String participant;
        private final String subject;
        private final Selection selection;
        private long position;
        private long previousPosition;
        private int maxBatchSize;
        private CompletableFuture<List<Element>> batch = new CompletableFuture<>();
        private boolean isClosed;

        private Reader(String participant, String subject, Selection selection, long position) {
            this.participant = participant;
            this.subject = subject;
            this.selection = selection;
            this.position = position;
            this.previousPosition = position;
        }

        /** Returns the next elements, as soon as there is at least one. */
        public CompletableFuture<List<Element>> readBatch(int maxSize) {
            if (previousPosition < position && cluster.faults().strikes(InjectedFault.REDELIVERY, subject)) {
                cluster.trace().addFault(participant, () -> "reads its last events again");
                position = previousPosition;
            }
            maxBatchSize = maxSize;
            batch = new CompletableFuture<>();
            readOrWait();
            return batch;
        }

        private void readOrWait() {
            if (elementsAfter(selection, position).isEmpty()) {
                waitingReaders.add(this);
            } else {
                waitingReaders.remove(this);
                long delayNanos = cluster.faults().drawNanos("poll", subject, MIN_POLL_DELAY, MAX_POLL_DELAY);
                cluster.latencies().transmitUnordered(delayNanos, this::read);
            }
        }

        private void read() {
            if (!isOpen()) {
                return;
            }
            if (cluster.store().isDown() || cluster.faults().strikes(InjectedFault.STORE_FAILURE, subject)) {
                cluster.trace().addFault(participant, () -> "a read of the event log fails");
                batch.completeExceptionally(new IllegalStateException("injected fault: the store is unavailable"));
                return;
            }
            // Not empty, because a deletion leaves a gap or an erasure at or after the position of each deleted event.
            List<Element> elements = elementsAfter(selection, position).stream()
                    .limit(maxBatchSize)
                    .toList();
            // An erasure is repeated only while nothing has followed it, so never after an event of the next
            // generation.
            previousPosition = elements.subList(0, elements.size() - 1).stream()
                    .filter(Element::isErasure)
                    .mapToLong(Element::ordinal)
                    .max()
                    .orElse(position);
            position = elements.get(elements.size() - 1).ordinal();
            cluster.latencies().transmit("a batch of events for " + subject, participant, () -> {
                if (isOpen()) {
                    batch.complete(elements);
                }
            });
        }

        private boolean isOpen() {
            return !isClosed && node.isRunning();
        }

        /** Returns whether the reader has reached the end of the log and waits for more. */
        public boolean isWaiting() {
            return isOpen() && waitingReaders.contains(this);
        }

        /** Stops reading, and fails the batch that has been requested, if any. */
        public void close() {
            isClosed = true;
            waitingReaders.remove(this);
            batch.completeExceptionally(new IllegalStateException("closed"));
        }
    }
}
