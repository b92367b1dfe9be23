package dev.muster.sharding.bridge.startup;

import static dev.muster.sharding.bridge.startup.StoreChecks.HOSTED_BY;
import static dev.muster.sharding.bridge.startup.StoreChecks.SHARDS;

import dev.muster.entities.journal.SystemStore;
import dev.muster.sharding.cluster.placement.TypePlacement;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.pekko.actor.ActorSystem;

/**
 * Converts the store of a stopped cluster to another number of shards, or to other placement keys. It needs no entity classes, because an entity's
 * own data does not depend on its shard. Only the {@link ShardLists} and the {@link RememberedShards} do.
 *
 * <p>The first write replaces the recorded number of every type with a {@link ReshardMarker}, on which {@link
 * StoreChecks} rejects all nodes. The last write replaces the markers with the new number. Everything in between can be
 * repeated, so an interrupted change is completed by running it again.
 *
 * <p>Methods block, and throw {@link IllegalStateException} or {@link StartupRejectedException} if the store fails. Not
 * thread safe.
 */
public final class ShardCountChange {
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

    private final StoreScanner scanner;
    private final SettingsStore settingsStore;
    private final SystemStore store;
    private final String clusterName;
    private final int shards;
    private final Map<String, String> newSeparators;
    private final String runId = UUID.randomUUID().toString();
    private final SettingsRecord original;
    private final SortedSet<String> types = new TreeSet<>();

    /** What the markers have replaced. It differs from the original if another run has written in between. */
    private SettingsRecord beforeMarkers = SettingsRecord.EMPTY;

    /**
     * What the store holds for one entity type.
     *
     * @param recordedShards empty if the number was never recorded, or if a change is unfinished
     * @param scheduledEntities the entities that have a reminder, a workflow timer or an unsent message
     */
    public record TypeSummary(
            String type,
            OptionalInt recordedShards,
            boolean isUnfinished,
            int scheduledEntities,
            int rememberedEntities) {}

    /**
     * Reads which types belong to the cluster. That includes the types that a cluster has dropped, which have no owner.
     *
     * @param unrecordedTypes further types, for which an earlier version of Muster has recorded nothing
     * @param newSeparators the types whose placement key changes, each with its separator or an empty string
     * @throws IllegalArgumentException if {@code shards} is out of range, or the cluster has no types in this store
     */
    public ShardCountChange(
            ActorSystem system,
            Supplier<StoreView> views,
            SystemStore store,
            String clusterName,
            Collection<String> unrecordedTypes,
            int shards,
            Map<String, String> newSeparators) {
        if (shards < 1 || shards > ShardCountEvidence.MAX_SHARDS) {
            throw new IllegalArgumentException(
                    "the number of shards must be between 1 and " + ShardCountEvidence.MAX_SHARDS + ", was " + shards);
        }
        this.scanner = new StoreScanner(views, RETRY_TIMEOUT);
        this.settingsStore = new SettingsStore(system, scanner);
        this.store = store;
        this.clusterName = clusterName;
        this.shards = shards;
        this.newSeparators = Map.copyOf(newSeparators);
        this.original = settingsStore.read();

        for (String type : unrecordedTypes) {
            String owner = original.get(type, HOSTED_BY).orElse("");
            if (!type.matches("[^\\s=|]+")) {
                throw new IllegalArgumentException("'" + type + "' is not the name of an entity type");
            } else if (!owner.isEmpty() && !owner.equals(clusterName)) {
                throw new IllegalArgumentException("the type " + type + " belongs to the cluster " + owner);
            }
        }
        types.addAll(unrecordedTypes);
        types.addAll(original.scopesWith(HOSTED_BY, clusterName::equals));
        if (types.isEmpty()) {
            List<String> others = original.scopesWith(HOSTED_BY, owner -> !owner.isEmpty()).stream()
                    .flatMap(type -> original.get(type, HOSTED_BY).stream())
                    .distinct()
                    .sorted()
                    .toList();
            throw new IllegalArgumentException("the store records no entity types for the cluster " + clusterName
                    + (others.isEmpty() ? "" : ", only for " + String.join(" and ", others))
                    + "; check the spelling. If an earlier version of Muster wrote the store, first start and stop one"
                    + " node of this version with the old number of shards");
        }
        types.addAll(original.scopesWith(HOSTED_BY, String::isEmpty));
        newSeparators.forEach((type, separator) -> {
            TypePlacement.requireSeparator(type, separator);
            if (!types.contains(type)) {
                throw new IllegalArgumentException("the store records no type '" + type + "' for the cluster "
                        + clusterName + ", only " + String.join(", ", types)
                        + ". A new type, or one that stores nothing, needs no conversion");
            }
        });
    }

    /** Returns whether every type is already stored with the new number of shards and its new separator. */
    public boolean isComplete() {
        return isComplete(original);
    }

    /** Returns whether the node that started last has downing settings under which no members are recorded. */
    public boolean isClusterRecordUnused() {
        return original.isClusterRecordUnused(clusterName);
    }

    /** Counts what each type stores per shard. It writes nothing, so it can run next to a live cluster. */
    public List<TypeSummary> summarize() {
        return types.stream().map(this::summarize).toList();
    }

    private TypeSummary summarize(String type) {
        Optional<String> recorded = original.get(type, SHARDS);
        boolean isUnfinished = recorded.flatMap(ReshardMarker::parse).isPresent();
        int limit = shardLimit(original, type);
        return new TypeSummary(
                type,
                recorded.isEmpty() || isUnfinished
                        ? OptionalInt.empty()
                        : OptionalInt.of(Integer.parseInt(recorded.get())),
                isUnfinished,
                ShardLists.read(scanner, ShardLists.Kind.WAKEUP_SCHEDULES, type, limit)
                        .countEntities(),
                ShardLists.read(scanner, ShardLists.Kind.REMEMBERED_ENTITIES, type, limit)
                        .countEntities());
    }

    /**
     * Converts the store.
     *
     * @param requireStopped throws {@link IllegalStateException} if a member may be running. It is called again once
     *     the markers are stored, because a node that joined before then has not seen them
     */
    public void apply(Runnable requireStopped) {
        requireStopped.run();
        settingsStore.update(this::withMarkers);
        try {
            requireStopped.run();
        } catch (IllegalStateException running) {
            settingsStore.update(this::withoutOwnMarkers);
            throw running;
        }
        try {
            SettingsRecord marked = settingsStore.read();
            types.forEach(type -> convert(type, shardLimit(marked, type), separatorOf(marked, type)));
            requireStopped.run();
            settingsStore.update(record -> hasOwnMarkers(record) ? withNewCount(record) : record);
            if (!isComplete(settingsStore.read())) {
                throw newTakeoverFailure();
            }
        } catch (IllegalStateException | StartupRejectedException failure) {
            throw new IllegalStateException(
                    failure.getMessage() + "\nThe change is unfinished, so nodes do not start. Nothing is lost; run"
                            + " this command again to complete it.",
                    failure);
        }
    }

    /** Returns the separator that a type has after this change. */
    private String separatorOf(SettingsRecord record, String type) {
        return newSeparators.getOrDefault(type, RecordedShards.separatorOf(record, type));
    }

    private void convert(String type, int shardLimit, String separator) {
        ShardLists.read(scanner, ShardLists.Kind.WAKEUP_SCHEDULES, type, shardLimit)
                .redistribute(store, shards, separator, this::requireOwnMarkers);
        SortedSet<Integer> rememberedShards = ShardLists.read(
                        scanner, ShardLists.Kind.REMEMBERED_ENTITIES, type, shardLimit)
                .redistribute(store, shards, separator, this::requireOwnMarkers);
        RememberedShards.replace(scanner, store, type, rememberedShards);
    }

    /** Returns the number of shards that may have entries, before or after this change. */
    private int shardLimit(SettingsRecord record, String type) {
        int recorded = record.get(type, SHARDS)
                .map(value -> ReshardMarker.parse(value)
                        .map(ReshardMarker::shardLimit)
                        .orElseGet(() -> Integer.parseInt(value)))
                .orElse(ShardCountEvidence.MAX_SHARDS);
        return Math.max(recorded, shards);
    }

    private SettingsRecord withMarkers(SettingsRecord record) {
        // A write that has failed may still have taken effect, and is then retried on its own result.
        if (!hasOwnMarkers(record)) {
            beforeMarkers = record;
        }
        SettingsRecord next = record;
        for (String type : types) {
            next = next.with(type, SHARDS, new ReshardMarker(shardLimit(record, type), runId).toText());
            next = RecordedShards.withSeparator(next, type, separatorOf(record, type));
            if (record.get(type, HOSTED_BY).isEmpty()) {
                next = next.with(type, HOSTED_BY, clusterName);
            }
        }
        return next;
    }

    private SettingsRecord withoutOwnMarkers(SettingsRecord record) {
        return hasOwnMarkers(record)
                ? record.withValuesOf(beforeMarkers, types, SHARDS)
                        .withValuesOf(beforeMarkers, types, RecordedShards.SEPARATOR)
                : record;
    }

    private SettingsRecord withNewCount(SettingsRecord record) {
        SettingsRecord next = record;
        for (String type : types) {
            next = next.with(type, SHARDS, RecordedShards.toText(shards, separatorOf(record, type)));
        }
        return next;
    }

    private boolean isComplete(SettingsRecord record) {
        return types.stream().allMatch(type -> {
            String separator = separatorOf(record, type);
            return record.get(type, SHARDS).equals(Optional.of(RecordedShards.toText(shards, separator)))
                    && RecordedShards.separatorOf(record, type).equals(separator);
        });
    }

    private boolean hasOwnMarkers(SettingsRecord record) {
        return types.stream()
                .allMatch(type -> record.get(type, SHARDS)
                        .flatMap(ReshardMarker::parse)
                        .filter(marker -> marker.runId().equals(runId))
                        .isPresent());
    }

    /** Of two concurrent runs, the earlier one either fails this check or loses its journal fences to the later one. */
    private void requireOwnMarkers() {
        if (!hasOwnMarkers(settingsStore.read())) {
            throw newTakeoverFailure();
        }
    }

    private static IllegalStateException newTakeoverFailure() {
        return new IllegalStateException("another run of this command has taken over; wait for it to end");
    }
}
