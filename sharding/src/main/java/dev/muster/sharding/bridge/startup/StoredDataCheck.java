package dev.muster.sharding.bridge.startup;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.sharding.core.storage.EntityGenerations;
import dev.muster.sharding.core.storage.StoredEvent;
import dev.muster.sharding.core.storage.StoredState;
import dev.muster.sharding.core.storage.TypeStorage;
import dev.muster.sharding.foundation.codec.EncodedValue;
import dev.muster.sharding.foundation.codec.SnapshotSchema;
import dev.muster.sharding.foundation.codec.TextValueCodecs;
import dev.muster.sharding.foundation.codec.TypeProtocol;
import dev.muster.sharding.foundation.codec.WireCodec;
import dev.muster.sharding.foundation.request.EntityName;
import dev.muster.sharding.foundation.schema.DataRisk;
import dev.muster.sharding.foundation.schema.ReadabilityChecker;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.persistence.SelectedSnapshot;

/**
 * Searches the store for an event or state that the starting release would not read whole. It reads only the entity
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
            boolean isCovered = TypeStorage.snapshotIdsOf(entity.type(), entity.id()).stream()
                    .flatMap(id -> scanner.readLatestSnapshot(id).stream())
                    .anyMatch(snapshot -> snapshot.metadata().sequenceNr() >= deletedToNr && isUsable(snapshot));
            return isCovered
                    ? Optional.empty()
                    : Optional.of(textOf(risks) + ". This cannot be ruled out for " + entity
                            + ", whose older events are deleted and whose snapshot has another state"
                            + " schema or applyVersion");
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
            ReadabilityChecker checker = checkerFor(protocol, relevant);
            JsonNode tree = WireCodec.readTree(value.cbor().bytes());
            Optional<String> unreadable = protocol.isEventSourced()
                    ? checker.findUnreadableInEvent(value.name(), tree)
                    : checker.findUnreadableInState(value.name(), tree);
            return unreadable.isEmpty() && protocol.isDecodable(value)
                    ? Optional.empty()
                    : Optional.of(describe(relevant, persistenceId));
        }

        String describe(List<DataRisk> causes, String persistenceId) {
            return textOf(causes) + ". One affected entity is " + entityOf(persistenceId);
        }

        private EntityName entityOf(String persistenceId) {
            return new EntityName(
                    protocol.name(), persistenceId.substring(protocol.name().length() + 1));
        }
    }

    /** The decoder alone is too lenient: it ignores unknown components, and converts between scalar types. */
    static ReadabilityChecker checkerFor(TypeProtocol protocol, List<DataRisk> risks) {
        boolean hasChangedType = risks.stream().anyMatch(risk -> risk.changedType() != null);
        return new ReadabilityChecker(protocol.schema(), risks)
                .withTextCheck((type, text) -> !hasChangedType || TextValueCodecs.isExactText(type, text));
    }

    private static String textOf(List<DataRisk> risks) {
        return risks.stream().map(DataRisk::toString).distinct().collect(Collectors.joining(". "));
    }
}
