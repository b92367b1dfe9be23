package dev.muster.sharding.bridge.startup;

import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.storage.EntityGenerations;
import dev.muster.entities.storage.StoredEvent;
import dev.muster.entities.storage.StoredState;
import dev.muster.entities.storage.TypeStorage;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.SnapshotSchema;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.entityapi.schema.SchemaComparison;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.sharding.cluster.release.ReleaseContract;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Searches the store for an event, state or snapshot that the starting release would not read whole. It reads only the entity
 * types that have a {@link DataRisk}, and stops at the first such value. Blocks.
 */
public final class StoredDataCheck {
    /** A long journal takes several reads, because each read has a time limit. */
    private static final int SEQUENCE_NRS_PER_READ = 4096;

    private final StoreScanner scanner;
    private final Collection<TypeProtocol> protocols;

    public StoredDataCheck(Supplier<StoreView> views, Collection<TypeProtocol> protocols) {
        this.scanner = new StoreScanner(views, StoreChecks.RETRY_TIMEOUT);
        this.protocols = protocols;
    }

    /** Returns a message with the remedy and an affected entity; empty if none of the risks applies to the store. */
    public Optional<String> findLoss(List<DataRisk> risks) {
        return protocols.stream()
                .flatMap(protocol -> search(protocol, true, risks).or(() -> search(protocol, false, risks)).stream())
                .findFirst();
    }

    /**
     * Returns a message about an entity that needs a snapshot which this release cannot use, because its events are
     * deleted.
     *
     * @param deletesEvents tests whether any release may have deleted old events of a type
     */
    public Optional<String> findLostSnapshot(ReleaseContract contract, Predicate<String> deletesEvents) {
        for (TypeProtocol protocol : protocols) {
            // Only the contract's release can have deleted events, because no release does during a rollout.
            SchemaComparison comparison = new SchemaComparison(
                    contract.readerSchema(protocol.name()).orElse(protocol.schema()), protocol.schema(), name -> false);
            List<DataRisk> risks = comparison.findRisksInSnapshots();
            Set<String> lacking = comparison.overlap().unread().stream()
                    .filter(component -> !protocol.schema().declaresDropOf(component))
                    .map(UnreadComponent::name)
                    .collect(Collectors.toSet());
            if (!risks.isEmpty() && deletesEvents.test(protocol.name())) {
                Search search = new Search(protocol, risks);
                Optional<String> loss =
                        scanner.findInJournals(protocol.name(), id -> search.checkSnapshots(id, lacking));
                if (loss.isPresent()) {
                    return loss;
                }
            }
        }
        return Optional.empty();
    }

    private Optional<String> search(TypeProtocol protocol, boolean isInEvents, List<DataRisk> all) {
        List<DataRisk> risks = all.stream()
                .filter(risk -> risk.typeName().equals(protocol.name()) && risk.isInEvents() == isInEvents)
                .toList();
        if (risks.isEmpty()) {
            return Optional.empty();
        }
        Search search = new Search(protocol, risks);
        Function<String, Optional<String>> anyEntity = id -> Optional.of(search.describe(risks, id));
        return isInEvents
                ? scanner.findInJournals(protocol.name(), protocol.isEventSourced() ? search::checkJournal : anyEntity)
                : scanner.findInStates(protocol.name(), protocol.isDurable() ? search::checkState : anyEntity);
    }

    /** The search in one entity type. Thread safe. */
    private final class Search {
        private final TypeProtocol protocol;
        private final List<DataRisk> risks;
        private final Map<String, List<DataRisk>> risksByName;

        Search(TypeProtocol protocol, List<DataRisk> risks) {
            this.protocol = protocol;
            this.risks = risks;
            this.risksByName = risks.stream().collect(Collectors.groupingBy(DataRisk::storedName));
        }

        Optional<String> checkState(String persistenceId) {
            return scanner.readState(persistenceId).flatMap(stored -> checkValue(persistenceId, stored.state()));
        }

        Optional<String> checkJournal(String persistenceId) {
            long highestNr = scanner.readHighestSequenceNr(persistenceId);
            AtomicLong firstNr = new AtomicLong(highestNr + 1);
            Queue<String> losses = new ConcurrentLinkedQueue<>();
            // Read backward, because a rollback is usually prevented by a recent event.
            for (long end = highestNr; end > 0 && losses.isEmpty(); end -= SEQUENCE_NRS_PER_READ) {
                scanner.replayRange(persistenceId, Math.max(1, end - SEQUENCE_NRS_PER_READ + 1), end, entry -> {
                    firstNr.accumulateAndGet(entry.sequenceNr(), Math::min);
                    if (losses.isEmpty() && entry.payload() instanceof StoredEvent stored) {
                        checkValue(persistenceId, stored.event()).ifPresent(losses::add);
                    }
                });
                if (EntityGenerations.hasGenerationEnded(end - SEQUENCE_NRS_PER_READ, firstNr.get() - 1)) {
                    break; // Everything before an erasure is deleted.
                }
            }
            return Optional.ofNullable(losses.peek()).or(() -> checkDeletedEvents(persistenceId, firstNr.get() - 1));
        }

        /** Deleted events cannot be examined, so the snapshot that replaces them must be readable as it is. */
        private Optional<String> checkDeletedEvents(String persistenceId, long deletedToNr) {
            if (deletedToNr == 0
                    || EntityGenerations.hasGenerationEnded(0, deletedToNr)
                    || risks.stream().allMatch(risk -> risk.kind() == DataRisk.Kind.UNLIKELY)) {
                return Optional.empty();
            }
            EntityName entity = entityOf(persistenceId);
            boolean isCovered = readSnapshots(entity).stream()
                    .anyMatch(snapshot -> snapshot.metadata().sequenceNr() >= deletedToNr && isUsable(snapshot));
            return isCovered
                    ? Optional.empty()
                    : Optional.of(textOf(risks) + ". This cannot be ruled out for " + entity
                            + ", whose older events are deleted and whose snapshot has another state"
                            + " schema or applyVersion");
        }

        Optional<String> checkSnapshots(String persistenceId, Set<String> lacking) {
            long newestNr = 0;
            long readableNr = 0;
            for (SelectedSnapshot snapshot : readSnapshots(entityOf(persistenceId))) {
                long sequenceNr = snapshot.metadata().sequenceNr();
                newestNr = Math.max(newestNr, sequenceNr);
                readableNr = isReadable(snapshot, lacking) ? Math.max(readableNr, sequenceNr) : readableNr;
            }
            return readableNr == newestNr || hasEntry(persistenceId, readableNr + 1) || startsAtErasure(persistenceId)
                    ? Optional.empty()
                    : Optional.of(describe(risks, persistenceId) + ", whose older events are deleted");
        }

        private boolean isReadable(SelectedSnapshot snapshot, Set<String> lacking) {
            if (!(snapshot.snapshot() instanceof StoredState stored)) {
                return false;
            }
            SnapshotSchema schema = protocol.snapshotSchema();
            SnapshotSchema.Usability usability =
                    schema.usabilityOf(stored.state(), TypeStorage.fingerprintOf(snapshot));
            if (usability == SnapshotSchema.Usability.USABLE || usability == SnapshotSchema.Usability.UNUSABLE) {
                return usability == SnapshotSchema.Usability.USABLE;
            }
            Decoded decoded = schema.readExactly(stored.state());
            return StoredValues.isReadWhole(decoded, stored.state().cbor(), risks)
                    && decoded.findIgnored(ignored ->
                                    lacking.contains(ignored.component().name()))
                            .isEmpty();
        }

        /** Returns whether the journal has every entry since the entity was last erased. */
        private boolean startsAtErasure(String persistenceId) {
            long highestNr = scanner.readHighestSequenceNr(persistenceId);
            long startNr = EntityGenerations.generationStart(highestNr);
            return startNr > 0
                    && !hasEntry(persistenceId, startNr)
                    && (highestNr == startNr || hasEntry(persistenceId, startNr + 1));
        }

        private boolean hasEntry(String persistenceId, long sequenceNr) {
            AtomicBoolean exists = new AtomicBoolean();
            scanner.replayRange(persistenceId, sequenceNr, sequenceNr, entry -> exists.set(true));
            return exists.get();
        }

        private List<SelectedSnapshot> readSnapshots(EntityName entity) {
            return TypeStorage.snapshotIdsOf(entity.type(), entity.id()).stream()
                    .flatMap(id -> scanner.readLatestSnapshot(id).stream())
                    .toList();
        }

        private boolean isUsable(SelectedSnapshot snapshot) {
            if (!(snapshot.snapshot() instanceof StoredState stored)) {
                return false;
            }
            SnapshotSchema.Usability usability =
                    protocol.snapshotSchema().usabilityOf(stored.state(), TypeStorage.fingerprintOf(snapshot));
            return usability == SnapshotSchema.Usability.USABLE
                    || usability == SnapshotSchema.Usability.USABLE_AFTER_UPCAST;
        }

        private Optional<String> checkValue(String persistenceId, EncodedValue value) {
            List<DataRisk> relevant = risksByName.get(value.name());
            if (relevant == null) {
                return Optional.empty();
            }
            Decoded decoded = protocol.readExactly(value);
            List<DataRisk> causes = relevant.stream()
                    .filter(risk -> !StoredValues.isReadWhole(decoded, value.cbor(), List.of(risk)))
                    .toList();
            return causes.isEmpty() ? Optional.empty() : Optional.of(describe(causes, persistenceId));
        }

        String describe(List<DataRisk> causes, String persistenceId) {
            return textOf(causes) + ". One affected entity is " + entityOf(persistenceId);
        }

        private EntityName entityOf(String persistenceId) {
            return new EntityName(
                    protocol.name(), persistenceId.substring(protocol.name().length() + 1));
        }
    }

    private static String textOf(List<DataRisk> risks) {
        return risks.stream().map(DataRisk::toString).distinct().collect(Collectors.joining(". "));
    }
}
