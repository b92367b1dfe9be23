package dev.muster.sharding.bridge.startup;

import com.typesafe.config.Config;
import dev.muster.entities.foundation.request.SuspendedSenders;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.risk.Risk;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Remember;
import dev.muster.sharding.bridge.TypeProtocols;
import dev.muster.sharding.cluster.placement.TypePlacement;
import dev.muster.sharding.cluster.placement.TypeRoles;
import dev.muster.sharding.cluster.release.ReleaseContract;
import dev.muster.sharding.cluster.release.ReleaseRoles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.slf4j.Logger;

/**
 * Rejects the start of a node that would strand stored data, either because a setting differs from the one that the
 * data was written with, or because its release cannot finish pending work. Events and states are checked separately,
 * by {@link ReleaseAdmission}.
 *
 * <p>The checks run {@linkplain #checkBeforeJoin before the node joins}, so that a rejected node has no effect on the
 * cluster. They are completed {@linkplain #checkAfterJoin once the node is up}, for three reasons:
 *
 * <ul>
 *   <li>Only then do members of another release stop storing requests that this release cannot read.
 *   <li>Only then is it known whether another member hosts a type that this node lacks.
 *   <li>Only then has the cluster confirmed the number of shards, so a misconfigured node cannot record a wrong one.
 * </ul>
 *
 * <p>The checks block. Not thread safe.
 */
public final class StoreChecks {
    /** The setting that lists the types whose pending work this release abandons. */
    static final String RETIRED_TYPES = "muster.retired-types";

    static final String CHANGED_SETTINGS = "muster.changed-settings";
    static final String SHARDS = "muster.shards";
    static final String CLUSTER_NAME = "muster.cluster-name";
    private static final String LARGEST_MESSAGE = "muster.largest-message";
    private static final String EVENT_LOG = "muster.persistence.cassandra.journal.event-log";
    private static final List<String> CHANGEABLE_SETTINGS = List.of(SHARDS, CLUSTER_NAME, EVENT_LOG);

    /**
     * The key for the name of the cluster that hosts a type. The value is empty once the cluster has dropped the type
     * with no pending work.
     */
    static final String HOSTED_BY = "hosted-by";

    /** The key that shows that a release has run with {@code withKeptEvents} for the scope's type. It is never removed. */
    private static final String DELETES_EVENTS = "deletes-events";

    /** Followed by the names of a node's types, the key that shows that such nodes run without the scope's type. */
    private static final String LACKED_BY = "lacked-by:";

    /**
     * The scope for the log of durable keys. It cannot clash with an entity type, whose name never contains a colon.
     */
    private static final String DURABLE_KEYS_SCOPE = "muster:durable-keys";

    static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);
    private static final String FOUND_BY_SHARD =
            "Reminders, unsent messages and remembered entities are found by their shard";
    private static final int DEFAULT_SHARDS = 256;
    private static final int MAX_LISTED_CANDIDATES = 8;
    private static final Logger LOG = OneLineLogger.of(StoreChecks.class);

    private final ActorSystem system;
    private final Config config;
    private final int shards;
    private final String clusterName;
    private final UnaryOperator<String> durableLogIds;
    private final SuspendedSenders suspended;
    private final String protocolHash;
    private final StoreScanner scanner;
    private final SettingsStore settingsStore;
    private final Collection<TypeProtocol> protocols;
    private final SortedSet<String> rememberedTypes = new TreeSet<>();
    private final Set<String> typesWithRetention;
    private final Map<String, String> separators = new TreeMap<>();

    /** The types of this node that keep data in the store, because they are persistent or remember their entities. */
    private final SortedMap<String, TypeProtocol> storedTypes = new TreeMap<>();

    private ReleaseContract contractBeforeJoin = ReleaseContract.EMPTY;

    /**
     * Creates the checks for a node that uses a store and has already registered its entity types.
     *
     * @param durableLogIds maps a cluster name to the persistence id of its log of durable keys
     */
    public StoreChecks(
            ActorSystem system,
            List<EntityType<?>> entityTypes,
            String protocolHash,
            Supplier<StoreView> views,
            UnaryOperator<String> durableLogIds,
            SuspendedSenders suspended) {
        this.suspended = suspended;
        this.system = system;
        this.config = system.settings().config();
        this.shards = config.getInt(SHARDS);
        this.clusterName = config.getString(CLUSTER_NAME);
        this.durableLogIds = durableLogIds;
        this.protocolHash = protocolHash;
        this.scanner = new StoreScanner(views, RETRY_TIMEOUT);
        this.settingsStore = new SettingsStore(system, scanner);
        this.protocols = ProtocolRegistry.of(system).all();
        this.typesWithRetention = TypeProtocols.findTypesWithRetention(entityTypes);
        entityTypes.forEach(type -> separators.put(
                type.name(), TypePlacement.declaredBy(type.type()).separator()));
        entityTypes.stream()
                .filter(type -> type.settings().remember() == Remember.ENTITIES)
                .forEach(type -> rememberedTypes.add(type.name()));
        protocols.stream()
                .filter(protocol -> protocol.isPersistent() || rememberedTypes.contains(protocol.name()))
                .forEach(protocol -> storedTypes.put(protocol.name(), protocol));
    }

    /**
     * Validates {@code muster.changed-settings} and {@code muster.retired-types}, the two settings that override these
     * checks.
     *
     * @throws IllegalArgumentException if either has an invalid entry
     */
    public static void validateConfig(Config config, List<EntityType<?>> entityTypes) {
        for (String key : config.getStringList(CHANGED_SETTINGS)) {
            if (!CHANGEABLE_SETTINGS.contains(key)) {
                throw new IllegalArgumentException(
                        CHANGED_SETTINGS + " may contain only " + CHANGEABLE_SETTINGS + ", but contains " + key);
            }
        }
        for (EntityType<?> type : entityTypes) {
            if (config.getStringList(RETIRED_TYPES).contains(type.name())) {
                throw new IllegalArgumentException(RETIRED_TYPES + " contains " + type.name()
                        + ", which this node hosts; remove it from the setting or from the node");
            }
        }
    }

    /** Returns whether this release or an earlier one deletes old events of a type. */
    public boolean deletesEvents(String type) {
        return typesWithRetention.contains(type)
                || settingsStore.read().get(type, DELETES_EVENTS).isPresent();
    }

    /**
     * Runs the checks that do not need the cluster.
     *
     * @param contract the contract before this release is added to it
     * @throws StartupRejectedException if a check fails
     */
    public void checkBeforeJoin(ReleaseContract contract) {
        contractBeforeJoin = contract;
        SettingsRecord record = settingsStore.read();
        requireSameSettings(record);
        requireShardCountMatchesData(contract, record);

        PendingWorkCheck check =
                new PendingWorkCheck(scanner, contract, protocols, Set.of(), loweredLimitBytes(record), suspended);
        requireNoBlockingWork(check, record);
        check.changedReplies()
                .forEach((type, requests) -> LOG.warn(
                        "The replies of {} to {} have changed. If one was stored for once(...) and this release cannot decode it,"
                                + " a repeat of that key fails with UnserializableMessage; the request does not"
                                + " run again. A component that the stored reply lacks is read as empty",
                        type,
                        requests));
        if (contract.types().isEmpty()) {
            // Nodes that start together with this one can then see that the store has no older data to scan.
            // The types that another cluster has claimed meanwhile stay with it.
            settingsStore.update(found ->
                    withLocalTypes(found).withValuesOf(found, found.scopesWith(HOSTED_BY, host -> true), HOSTED_BY));
        }
    }

    /** Rejects this node before it joins if another running cluster hosts one of its application's types. */
    public void requireNoOtherHost(OtherClusters others) {
        others.check(settingsStore.read(), storedTypes.keySet());
    }

    /**
     * Completes the checks, and records the settings of this node.
     *
     * @param contract the contract now that the node is up
     * @param usesClusterRecord whether the members of this cluster are listed in its cluster record
     * @throws StartupRejectedException if a check fails
     */
    public void checkAfterJoin(ReleaseContract contract, boolean usesClusterRecord, OtherClusters others) {
        SettingsRecord record = settingsStore.read();
        requireNoUnfinishedReshard(record);
        if (isFirstMemberOfNewRelease()
                || contractBeforeJoin.types().keySet().stream().anyMatch(type -> !isSchemaUnchanged(contract, type))) {
            requireNoBlockingWork(
                    new PendingWorkCheck(scanner, contract, protocols, Set.of(), Integer.MAX_VALUE, suspended), record);
        }
        UnaryOperator<SettingsRecord> missingTypes = checkMissingTypes(
                contract, record, hostedTypesOf(Cluster.get(system).selfMember(), contract), this::isHostedByMember);
        settingsStore.update(found -> {
            requireSameSettings(found);
            SettingsRecord claimed = others.claim(found, storedTypes.keySet(), this::isHostedByMember);
            return missingTypes.apply(withLocalSettings(withLocalTypes(withTypesLackedByMembers(claimed, contract)))
                    .withClusterRecordUse(clusterName, usesClusterRecord));
        });
    }

    /**
     * Rejects this node if it is the one that drops a type with pending work. It is not if a member hosts the type, if
     * nodes with the same types have run without it before, or if the store does not show that this cluster hosted it
     * until now.
     *
     * @return the change that records the outcome for later starts
     */
    UnaryOperator<SettingsRecord> checkMissingTypes(
            ReleaseContract contract, SettingsRecord record, Set<String> ownTypes, Predicate<String> isHosted) {
        String lackedByKey = lackedByKey(ownTypes);
        Set<String> tolerated = new TreeSet<>();
        Set<String> finished = new TreeSet<>();
        for (String type : findMissingTypes(record)) {
            boolean wasTolerated = record.get(type, lackedByKey).isPresent();
            if (isHosted.test(type)) {
                if (!wasTolerated) {
                    LOG.warn(
                            "This node lacks the entity type [{}], which other members host. If the last of them"
                                    + " leaves, its workflows, reminders and messages wait until a node hosts it again",
                            type);
                }
                tolerated.add(type);
                continue;
            }
            Optional<String> work = findBlockingWork(
                    new PendingWorkCheck(scanner, contract, protocols, Set.of(type), Integer.MAX_VALUE, suspended),
                    record);
            if (work.isEmpty()) {
                if (contractBeforeJoin.absentTypes().contains(type)) {
                    finished.add(type);
                }
            } else if (wasTolerated || record.get(type, HOSTED_BY).isEmpty() || contractBeforeJoin.wasDropped(type)) {
                LOG.warn("Work in the store waits for an entity type that no member hosts: {}", work.get());
                tolerated.add(type);
            } else {
                throw new StartupRejectedException(work.get());
            }
        }
        return found -> {
            SettingsRecord next = found;
            for (String type : tolerated) {
                next = next.with(type, lackedByKey, clusterName);
            }
            for (String type : finished) {
                // Later starts need not examine a type that was dropped with nothing pending.
                next = isHosted.test(type) ? next : next.with(type, HOSTED_BY, "");
            }
            return next;
        };
    }

    /** Records for members that joined earlier what {@link #checkMissingTypes} records for those that join later. */
    private SettingsRecord withTypesLackedByMembers(SettingsRecord record, ReleaseContract contract) {
        SettingsRecord next = record;
        for (Member member : otherMembers()) {
            for (String type : storedTypes.keySet()) {
                if (!TypeRoles.hostsType(member.getRoles(), type) && !ReleaseRoles.hostsNothing(member.getRoles())) {
                    next = next.with(type, lackedByKey(hostedTypesOf(member, contract)), clusterName);
                }
            }
        }
        return next;
    }

    private static Set<String> hostedTypesOf(Member member, ReleaseContract contract) {
        Set<String> types = new TreeSet<>(TypeRoles.parse(member.getRoles()).keySet());
        types.retainAll(contract.types().keySet());
        return types;
    }

    private static String lackedByKey(Set<String> hostedTypes) {
        return LACKED_BY + String.join(",", new TreeSet<>(hostedTypes));
    }

    private boolean isSchemaUnchanged(ReleaseContract contract, String type) {
        return currentLines(contractBeforeJoin, type).equals(currentLines(contract, type));
    }

    private static List<String> currentLines(ReleaseContract contract, String type) {
        ReleaseContract.TypeContract typeContract = contract.types().get(type);
        return typeContract == null ? List.of() : typeContract.currentLines();
    }

    private void requireNoBlockingWork(PendingWorkCheck check, SettingsRecord record) {
        findBlockingWork(check, record).ifPresent(reason -> {
            throw new StartupRejectedException(reason);
        });
    }

    private Optional<String> findBlockingWork(PendingWorkCheck check, SettingsRecord record) {
        return check.findRejectionReason(type -> record.get(type, SHARDS)
                .map(Integer::parseInt)
                .orElse(storedTypes.containsKey(type) ? shards : ShardCountEvidence.MAX_SHARDS));
    }

    /** Returns this cluster's types that this release neither hosts nor retires. */
    private Set<String> findMissingTypes(SettingsRecord record) {
        Set<String> dropped = new TreeSet<>(contractBeforeJoin.types().keySet());
        dropped.removeAll(storedTypes.keySet());
        config.getStringList(RETIRED_TYPES).forEach(dropped::remove);
        dropped.removeIf(
                type -> !record.get(type, HOSTED_BY).orElse(clusterName).equals(clusterName));
        return dropped;
    }

    private int loweredLimitBytes(SettingsRecord record) {
        int limit = ProtocolRegistry.of(system).messageLimit().bytes();
        boolean isLowered = storedTypes.keySet().stream()
                .flatMap(type -> record.get(type, LARGEST_MESSAGE).stream())
                .anyMatch(stored -> Integer.parseInt(stored) > limit);
        return isLowered ? limit : Integer.MAX_VALUE;
    }

    private void requireNoUnfinishedReshard(SettingsRecord record) {
        for (String type :
                record.scopesWith(SHARDS, value -> ReshardMarker.parse(value).isPresent())) {
            if (storedTypes.containsKey(type)
                    || record.get(type, HOSTED_BY).orElse(clusterName).equals(clusterName)) {
                throw new StartupRejectedException("a change of " + SHARDS + " is in progress or was interrupted, so"
                        + " the entities of " + type + " are only partly converted. Wait for it to end, or complete it"
                        + " with: " + reshardCommand(record));
            }
        }
    }

    /** Returns the command that converts the store to the shards and separators of this node. */
    private String reshardCommand(SettingsRecord record) {
        StringBuilder command = new StringBuilder("muster ctl reshard " + clusterName + " " + shards);
        for (String type : storedTypes.keySet()) {
            if (!separatorOf(type).equals(RecordedShards.separatorOf(record, type))) {
                command.append(" --separator '")
                        .append(type)
                        .append('=')
                        .append(separatorOf(type))
                        .append('\'');
            }
        }
        return command + " --apply";
    }

    private String separatorOf(String type) {
        return separators.getOrDefault(type, "");
    }

    private StartupRejectedException newSeparatorMismatch(SettingsRecord record, String type) {
        return new StartupRejectedException("the entities of " + type + " were placed by "
                + TypePlacement.describe(RecordedShards.separatorOf(record, type)) + ", but this node places them by "
                + TypePlacement.describe(separatorOf(type)) + ". " + FOUND_BY_SHARD
                + ". Restore the type's @PlacementKey, or stop all nodes and run: " + reshardCommand(record));
    }

    private void requireSameSettings(SettingsRecord record) {
        requireNoUnfinishedReshard(record);
        for (String type : storedTypes.keySet()) {
            if (record.get(type, SHARDS).isPresent()
                    && !RecordedShards.separatorOf(record, type).equals(separatorOf(type))) {
                throw newSeparatorMismatch(record, type);
            }
        }
        storedTypes.forEach((name, protocol) -> fixedSettings(protocol)
                .forEach((key, value) -> record.get(name, key)
                        .filter(stored -> !stored.equals(value) && !isChangeConfirmed(key))
                        .ifPresent(stored -> {
                            throw newSettingMismatch(
                                    record,
                                    "the entities of " + name,
                                    key,
                                    stored.replace("+", ""),
                                    value.replace("+", ""));
                        })));
        if (hasDurableKeys() && !isChangeConfirmed(CLUSTER_NAME)) {
            record.get(DURABLE_KEYS_SCOPE, CLUSTER_NAME)
                    .filter(stored -> !stored.equals(clusterName))
                    .filter(stored -> hasDurableLog(stored) && !hasDurableLog(clusterName))
                    .ifPresent(stored -> {
                        throw newSettingMismatch(record, "the durable keys", CLUSTER_NAME, stored, clusterName);
                    });
        }
    }

    /** Returns the settings that must keep their value while a type has stored data. */
    private Map<String, String> fixedSettings(TypeProtocol protocol) {
        SortedMap<String, String> values = new TreeMap<>();
        values.put(SHARDS, RecordedShards.toText(shards, separatorOf(protocol.name())));
        boolean isCassandra = EVENT_LOG.startsWith(config.getString("pekko.persistence.journal.plugin"));
        if (isCassandra && protocol.isEventSourced()) {
            values.put(EVENT_LOG, config.hasPath(EVENT_LOG) ? "its default" : "null");
        }
        return values;
    }

    private StartupRejectedException newSettingMismatch(
            SettingsRecord record, String dataDescription, String key, String stored, String configured) {
        String consequence = switch (key) {
            case SHARDS -> FOUND_BY_SHARD;
            case CLUSTER_NAME -> "Under another name, the cluster starts without those keys";
            default -> "Consumers miss the events that are stored while it is null";
        };
        String alternative = key.equals(SHARDS)
                ? "To change the number, stop all nodes and run: " + reshardCommand(record)
                : "To accept that, add \"" + key + "\" to " + CHANGED_SETTINGS + " instead";
        return new StartupRejectedException(dataDescription + " were stored with " + key + " = " + stored
                + ", but this node has " + configured + ". " + consequence + ". Set " + key + " to " + stored + ". "
                + alternative);
    }

    /** Checks the shard count against the stored data for each type whose recorded count is missing or different. */
    private void requireShardCountMatchesData(ReleaseContract contract, SettingsRecord record) {
        ShardCountEvidence evidence = new ShardCountEvidence();
        for (String type : storedTypes.keySet()) {
            Optional<String> stored = record.get(type, SHARDS);
            if (stored.equals(Optional.of(RecordedShards.toText(shards, separatorOf(type))))) {
                continue;
            }
            // A new store looks the same as one that predates release contracts, and must not pay for a full scan.
            boolean isProbablyNew =
                    contract.types().isEmpty() || record.get(type, HOSTED_BY).isPresent();
            int shardsToScan = stored.map(Integer::parseInt)
                    .orElse(isProbablyNew ? Math.max(shards, DEFAULT_SHARDS) : ShardCountEvidence.MAX_SHARDS);
            if (contract.types().containsKey(type) && (stored.isPresent() || !isProbablyNew)) {
                evidence.collectSamples(
                        scanner,
                        shardsToScan,
                        shard -> keysOf(
                                record,
                                type,
                                scanner.readWakeupSchedule(type, shard).keySet()));
            }
            if (rememberedTypes.contains(type)) {
                evidence.collectSamples(
                        scanner,
                        shardsToScan,
                        shard -> keysOf(
                                record,
                                type,
                                scanner.readRememberedEntities(type, shard).ids()));
            }
        }
        if (evidence.isConsistentWith(shards)) {
            return;
        }
        List<Integer> candidates = evidence.consistentShardCounts();
        if (candidates.isEmpty()) {
            Risk mixed = new Risk(
                    "mixed-shard-counts",
                    "this store has been used with several values of " + SHARDS + ", so reminders and unsent messages"
                            + " that were stored with a value other than " + shards + " would resume only when their"
                            + " entity receives a request. Send a request to each entity that may have some");
            AcceptedRisks.of(config).require(List.of(mixed));
            return;
        }
        String stored = candidates.size() == 1
                ? candidates.get(0).toString()
                : "one of " + candidates.subList(0, Math.min(candidates.size(), MAX_LISTED_CANDIDATES))
                        + (candidates.size() > MAX_LISTED_CANDIDATES ? " or a higher number" : "");
        throw new StartupRejectedException(
                "the reminders, unsent messages or remembered entities in the store were stored with "
                        + SHARDS + " = " + stored + ", but this node has " + shards + " and would not find them. Set "
                        + SHARDS
                        + " to the number that the cluster had before. To change the number, stop all nodes and run: "
                        + reshardCommand(record));
    }

    /** Returns the placement keys of listed entities. A version that records no settings has placed whole ids. */
    private List<String> keysOf(SettingsRecord record, String type, Collection<String> ids) {
        List<String> keys = ids.stream()
                .map(id -> TypePlacement.keyOf(id, separatorOf(type)))
                .toList();
        if (record.get(type, SHARDS).isEmpty() && !keys.equals(List.copyOf(ids))) {
            throw newSeparatorMismatch(record, type);
        }
        return keys;
    }

    private SettingsRecord withLocalTypes(SettingsRecord record) {
        SettingsRecord next = record;
        for (String type : storedTypes.keySet()) {
            next = next.with(type, HOSTED_BY, clusterName);
        }
        return next;
    }

    private SettingsRecord withLocalSettings(SettingsRecord record) {
        SettingsRecord next = hasDurableKeys() ? record.with(DURABLE_KEYS_SCOPE, CLUSTER_NAME, clusterName) : record;
        String limit =
                Integer.toString(ProtocolRegistry.of(system).messageLimit().bytes());
        for (TypeProtocol type : storedTypes.values()) {
            next = next.with(type.name(), LARGEST_MESSAGE, limit);
            next = RecordedShards.withSeparator(next, type.name(), separatorOf(type.name()));
            next = typesWithRetention.contains(type.name()) ? next.with(type.name(), DELETES_EVENTS, "yes") : next;
            for (Map.Entry<String, String> setting : fixedSettings(type).entrySet()) {
                next = next.with(type.name(), setting.getKey(), setting.getValue());
            }
        }
        return next;
    }

    /** Returns whether the operator has confirmed that this cluster replaces one with another name. */
    public boolean isRenameConfirmed() {
        return isChangeConfirmed(CLUSTER_NAME);
    }

    private boolean isChangeConfirmed(String key) {
        return config.getStringList(CHANGED_SETTINGS).contains(key);
    }

    private boolean hasDurableKeys() {
        return !config.getStringList("muster.durable-keys").isEmpty();
    }

    private boolean hasDurableLog(String cluster) {
        return scanner.hasEvents(durableLogIds.apply(cluster));
    }

    /**
     * Returns whether this is the oldest member of its release in a mixed cluster. If so, members of the other release
     * may have stored requests that it cannot read since the check before the join.
     */
    private boolean isFirstMemberOfNewRelease() {
        Member self = Cluster.get(system).selfMember();
        List<Member> others = otherMembers();
        return others.stream().anyMatch(member -> ReleaseRoles.isOtherRelease(member.getRoles(), protocolHash))
                && others.stream()
                        .noneMatch(member ->
                                ReleaseRoles.protocolHash(member.getRoles()).equals(protocolHash)
                                        && member.isOlderThan(self));
    }

    private boolean isHostedByMember(String type) {
        return otherMembers().stream().anyMatch(member -> TypeRoles.hostsType(member.getRoles(), type));
    }

    private List<Member> otherMembers() {
        Cluster cluster = Cluster.get(system);
        List<Member> members = new ArrayList<>();
        cluster.state().getMembers().forEach(members::add);
        members.removeIf(member -> member.uniqueAddress().equals(cluster.selfUniqueAddress()));
        return members;
    }
}
