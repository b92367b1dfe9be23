package dev.muster.sharding.bridge.startup;

import static dev.muster.sharding.bridge.startup.StoreChecks.HOSTED_BY;

import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordChallenge;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.record.Witness;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.slf4j.Logger;

/**
 * Keeps two clusters with different names from running the same entities of one store.
 *
 * <p>The {@link SettingsRecord} names the cluster that hosts each type. A node may take a type over only if that
 * cluster's record has no voters, or if they do not answer a {@link RecordChallenge}. In the second case the node also
 * empties the record, so that members that were only paused stop when they resume.
 *
 * <p>The built-in types hold locks, cells, limits, schedules and consumers. Every application uses the same ids for
 * them, so they belong to one cluster, which the record names too. Another cluster gets them only if its operator confirms
 * the change of name, and their owner is not running with them.
 *
 * <p>Clusters that start together are ordered by the fence of the settings record. A cluster is in its own record
 * before it {@linkplain #claim claims} its types, and its first claim always writes. A competing claim therefore either
 * sees its voters, or is stored first and is seen by it.
 *
 * <p>The methods block. Not thread safe.
 */
public final class OtherClusters {
    /** The key for the cluster that runs without a type, although {@code hosted-by} still names it for its data. */
    private static final String RELEASED_BY = "released-by";

    /** The key for the cluster that owns a built-in type. */
    private static final String OWNED_BY = "owned-by";

    private static final String CLUSTER_ID = "cluster-id";
    private static final String BUILT_IN_TYPE_PREFIX = "muster-";
    private static final String REMEDY = "To run both, give each its own muster.persistence.postgresql.schema,"
            + " muster.persistence.cassandra.keyspace or, on SQLite, muster.data";
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration TIMEOUT = RecordChallenge.MIN_WAIT.multipliedBy(4);
    private static final Logger LOG = OneLineLogger.of(OtherClusters.class);

    private final String clusterName;
    private final boolean isRenameConfirmed;
    private final NodeId self;
    private final LongSupplier clusterId;
    private final Function<String, Witness> openWitness;
    private final Map<String, Witness> witnesses = new HashMap<>();

    /**
     * Creates the check for one node.
     *
     * @param isRenameConfirmed whether the operator has confirmed that this cluster replaces the one in the store
     * @param clusterId returns the id of this node's cluster once the node has joined
     * @param openWitness opens the record of the cluster with a given name
     */
    public OtherClusters(
            String clusterName,
            boolean isRenameConfirmed,
            NodeId self,
            LongSupplier clusterId,
            Function<String, Witness> openWitness) {
        this.clusterName = clusterName;
        this.isRenameConfirmed = isRenameConfirmed;
        this.self = self;
        this.clusterId = clusterId;
        this.openWitness = openWitness;
    }

    /**
     * Checks the clusters that host or own any of this node's stored types.
     *
     * @throws StartupRejectedException if this cluster must not take a type from one of them
     */
    void check(SettingsRecord settings, Set<String> types) {
        SortedMap<String, Set<String>> typesByHost = new TreeMap<>();
        for (String type : types) {
            findOtherHost(settings, type)
                    .ifPresent(host -> typesByHost
                            .computeIfAbsent(host, unused -> new TreeSet<>())
                            .add(type));
        }
        typesByHost.forEach((host, shared) -> checkHost(host, shared, settings));
    }

    /** Reads the types that clusters with other names host in a node's store. */
    public static Set<String> readTypesOfOthers(ActorSystem system, Supplier<StoreView> views, String clusterName) {
        return new SettingsStore(system, new StoreScanner(views, StoreChecks.RETRY_TIMEOUT))
                .read()
                .scopesWith(HOSTED_BY, host -> !host.isEmpty() && !host.equals(clusterName));
    }

    private Optional<String> findOtherHost(SettingsRecord settings, String type) {
        return settings.get(type, OWNED_BY)
                .or(() -> settings.get(type, HOSTED_BY))
                .filter(host -> !host.isEmpty() && !host.equals(clusterName));
    }

    private static boolean isBuiltIn(String type) {
        return type.startsWith(BUILT_IN_TYPE_PREFIX);
    }

    /**
     * Repeats the {@linkplain #check check} for a node that has joined, and returns the settings to store along with
     * {@code hosted-by}.
     *
     * @param isHostedByMember whether another member of this cluster hosts a type
     */
    SettingsRecord claim(SettingsRecord settings, Set<String> types, Predicate<String> isHostedByMember) {
        check(settings, types);
        SettingsRecord next = settings.withValuesOf(SettingsRecord.EMPTY, types, RELEASED_BY);
        for (String type : types) {
            next = isBuiltIn(type) ? next.with(type, OWNED_BY, clusterName) : next;
        }
        for (String type : settings.scopesWith(HOSTED_BY, clusterName::equals)) {
            if (!types.contains(type) && !isHostedByMember.test(type)) {
                next = next.with(type, RELEASED_BY, clusterName);
            }
        }
        return next.with(
                SettingsRecord.scopeOfCluster(clusterName), CLUSTER_ID, Long.toHexString(clusterId.getAsLong()));
    }

    private void checkHost(String host, Set<String> shared, SettingsRecord settings) {
        List<String> builtIn = shared.stream().filter(OtherClusters::isBuiltIn).toList();
        if (!builtIn.isEmpty() && !isRenameConfirmed) {
            throw new StartupRejectedException("the locks, cells, limits, schedules or consumers in this store ("
                    + String.join(", ", builtIn) + ") belong to the cluster [" + host + "], so the cluster ["
                    + clusterName + "] cannot use them. " + REMEDY + ". " + renameRemedy(host));
        }
        List<String> inUse = shared.stream()
                .filter(type -> !settings.get(type, RELEASED_BY).equals(Optional.of(host)))
                .toList();
        if (inUse.isEmpty()) {
            return;
        }
        Witness witness = witnesses.computeIfAbsent(host, openWitness);
        ClusterRecord record = SettingsStore.withRetries(() -> SettingsStore.await(witness.read()));
        if (RecordFlags.isAnswering(record) && !settings.isClusterRecordUnused(host)) {
            requireStopped(host, witness, record, inUse);
        } else if ((settings.isClusterRecordUnused(host) || !record.voters().isEmpty()) && !isRenameConfirmed) {
            throw new StartupRejectedException("the cluster [" + host + "] hosts " + String.join(", ", inUse)
                    + " in this store, and keeps no cluster record that shows whether it is running. " + REMEDY + ". "
                    + renameRemedy(host));
        }
    }

    private String renameRemedy(String host) {
        return "If [" + clusterName + "] replaces [" + host + "], or this store is a copy that is meant for ["
                + clusterName + "], make sure that [" + host + "] does not run on it, and start once with \""
                + StoreChecks.CLUSTER_NAME + "\" in " + StoreChecks.CHANGED_SETTINGS;
    }

    private void requireStopped(String host, Witness witness, ClusterRecord first, List<String> types) {
        LOG.info(
                "The cluster [{}] has hosted {} in this store; waiting up to {} s for a sign that it is running",
                host,
                types,
                RecordChallenge.MIN_WAIT.toSeconds());
        RecordChallenge challenge = new RecordChallenge(self, Duration.ZERO);
        long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
        ClusterRecord record = first;
        challenge.onRecord(System.nanoTime(), record);
        while (!record.voters().isEmpty()) {
            if (challenge.wasAnswered()) {
                throw new StartupRejectedException("the cluster [" + host + "] is running at "
                        + record.voters().stream().map(NodeId::address).collect(Collectors.joining(", "))
                        + " and hosts " + String.join(", ", types) + " in the same store, so the cluster ["
                        + clusterName + "] would run the same entities a second time. To join it, set"
                        + " muster.cluster-name to " + host + ". To rename it, stop it first. If it no longer hosts"
                        + " these types, restart one of its nodes. " + REMEDY);
            } else if (System.nanoTime() - deadlineNanos >= 0) {
                throw new StartupRejectedException("timed out after " + TIMEOUT.toSeconds() + " s checking whether the"
                        + " cluster [" + host + "] is still running; check that the store is reachable");
            }
            Optional<ClusterRecord> write = challenge.hasSucceeded()
                    ? Optional.of(record.next(0, new TreeSet<>(), List.copyOf(record.voters())))
                    : challenge.nextWrite(System.nanoTime());
            pause();
            try {
                record = SettingsStore.await(write.map(witness::replace).orElseGet(witness::read));
                challenge.onRecord(System.nanoTime(), record);
            } catch (IllegalStateException storeFailure) {
                challenge.restart();
            }
        }
    }

    private static void pause() {
        try {
            Thread.sleep(POLL_INTERVAL.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartupRejectedException("Startup was interrupted while checking another cluster", e);
        }
    }
}
