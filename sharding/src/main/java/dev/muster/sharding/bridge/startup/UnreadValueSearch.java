package dev.muster.sharding.bridge.startup;

import dev.muster.entities.storage.EntityGenerations;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.RolloutGuard;
import dev.muster.entityapi.protocol.SnapshotSchema;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.Waiver;
import dev.muster.sharding.cluster.release.ReleaseManager;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.jspecify.annotations.Nullable;

/** Finds the stored values of a newer release that stop the entities of one type, and gives them up. Searches block. */
public final class UnreadValueSearch {
    /** A long journal takes several reads, because each read has a time limit. */
    private static final int SEQUENCE_NRS_PER_READ = 4096;

    private static final int MAX_LISTED_ENTITIES = 1000;

    private final StoreScanner scanner;
    private final TypeProtocol protocol;
    private final RolloutGuard rollout;

    /** The number of values that one entity has in one component. */
    public record Row(String id, String component, long values) {}

    /** What giving up would lose. The rows cover the first {@value #MAX_LISTED_ENTITIES} entities by id. */
    public record Result(List<Row> rows, long entities, long values) {}

    /** @throws IllegalArgumentException if this node does not host the type, or the type stores nothing */
    public UnreadValueSearch(ClassicActorSystemProvider system, String typeName, Supplier<StoreView> views) {
        ProtocolRegistry registry = ProtocolRegistry.of(system);
        this.protocol = registry.all().stream()
                .filter(type -> type.name().equals(typeName))
                .findAny()
                .orElseThrow(() -> new IllegalArgumentException("this node does not host the entity type " + typeName));
        TypeStorage.requirePersistent(protocol);
        this.rollout = registry.rollout(typeName);
        this.scanner = new StoreScanner(views, StoreChecks.RETRY_TIMEOUT);
    }

    /** Returns whether a member runs another release, to which the entities may still move. */
    public boolean hasOtherMembers() {
        return rollout.hasOtherMembers();
    }

    /** Searches one entity, or all if the id is null. */
    public Result search(@Nullable String entityId) {
        Findings findings = new Findings();
        Function<String, Optional<Object>> check = persistenceId -> {
            String id = persistenceId.substring(protocol.name().length() + 1);
            findings.add(id, countValues(persistenceId, id));
            return Optional.empty();
        };
        Optional<Object> unused = entityId != null
                ? check.apply(TypeStorage.persistenceIdOf(protocol.name(), entityId))
                : protocol.isEventSourced()
                        ? scanner.findInJournals(protocol.name(), check)
                        : scanner.findInStates(protocol.name(), check);
        return findings.toResult();
    }

    public CompletionStage<Void> giveUp(ReleaseManager releases, @Nullable String entityId) {
        return releases.giveUp(protocol, entityId == null ? Waiver.ANY : entityId);
    }

    private Map<String, Long> countValues(String persistenceId, String id) {
        Map<String, Long> counts = new TreeMap<>();
        if (!protocol.isEventSourced()) {
            scanner.readState(persistenceId)
                    .ifPresent(stored -> count(id, protocol.readWithoutUpcast(stored.state()), counts));
            return counts;
        }
        long highestNr = scanner.readHighestSequenceNr(persistenceId);
        long firstNr = EntityGenerations.generationStart(highestNr) + 1;
        AtomicBoolean hasFirstEntry = new AtomicBoolean();
        for (long from = firstNr; from <= highestNr; from += SEQUENCE_NRS_PER_READ) {
            Map<Long, EncodedValue> events = new TreeMap<>(); // A read may be retried.
            scanner.replayRange(persistenceId, from, Math.min(highestNr, from + SEQUENCE_NRS_PER_READ - 1), entry -> {
                hasFirstEntry.compareAndSet(false, entry.sequenceNr() == firstNr);
                if (entry.payload() instanceof StoredEvent stored) {
                    events.put(entry.sequenceNr(), stored.event());
                }
            });
            events.values().forEach(event -> countEvent(id, event, counts));
        }
        if (!hasFirstEntry.get() && rollout.unreadValues().hasNewerFields()) {
            readSnapshot(id, firstNr).ifPresent(state -> count(id, protocol.decodeState(state), counts));
        }
        return counts;
    }

    /** Returns the snapshot that replaces deleted events. Its fingerprint does not cover the fields of Protobuf messages. */
    private Optional<EncodedValue> readSnapshot(String id, long firstNr) {
        return TypeStorage.snapshotIdsOf(protocol.name(), id).stream()
                .flatMap(snapshotId -> scanner.readLatestSnapshot(snapshotId).stream())
                .filter(snapshot -> snapshot.metadata().sequenceNr() >= firstNr
                        && snapshot.snapshot() instanceof StoredState stored
                        && protocol.snapshotSchema().usabilityOf(stored.state(), TypeStorage.fingerprintOf(snapshot))
                                != SnapshotSchema.Usability.UNUSABLE)
                .max(Comparator.comparingLong(snapshot -> snapshot.metadata().sequenceNr()))
                .map(snapshot -> ((StoredState) snapshot.snapshot()).state());
    }

    private void countEvent(String id, EncodedValue event, Map<String, Long> counts) {
        if (protocol.hasEvent(event.name())) {
            count(id, protocol.readWithoutUpcast(event), counts);
        } else {
            rollout.unreadValues()
                    .findNewerEvent(protocol, id, event)
                    .ifPresent(unread -> counts.merge(unread.displayName(), 1L, Long::sum));
        }
    }

    private void count(String id, Decoded stored, Map<String, Long> counts) {
        rollout.unreadValues()
                .count(protocol, id, stored)
                .forEach((component, count) -> counts.merge(component.displayName(), (long) count, Long::sum));
    }

    /** Thread safe. */
    private static final class Findings {
        private final TreeMap<String, Map<String, Long>> listed = new TreeMap<>();
        private long entities;
        private long values;

        synchronized void add(String id, Map<String, Long> counts) {
            if (!counts.isEmpty()) {
                entities++;
                values += counts.values().stream().mapToLong(Long::longValue).sum();
                listed.put(id, counts);
            }
            if (listed.size() > MAX_LISTED_ENTITIES) {
                listed.pollLastEntry();
            }
        }

        synchronized Result toResult() {
            List<Row> rows = listed.entrySet().stream()
                    .flatMap(entity -> entity.getValue().entrySet().stream()
                            .map(count -> new Row(entity.getKey(), count.getKey(), count.getValue())))
                    .toList();
            return new Result(rows, entities, values);
        }
    }
}
