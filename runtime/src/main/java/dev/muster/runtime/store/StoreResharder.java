package dev.muster.runtime.store;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigValueFactory;
import dev.muster.entities.journal.SystemStore;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.Witness;
import dev.muster.persistence.cluster.ClusterStoreOptions;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.ctl.Resharder;
import dev.muster.persistence.sqlite.LockedJournal;
import dev.muster.runtime.settings.NodeSettings;
import dev.muster.sharding.bridge.startup.ShardCountChange;
import dev.muster.sharding.bridge.startup.ShardCountChange.TypeSummary;
import dev.muster.sharding.bridge.startup.StartupRejectedException;
import dev.muster.sharding.cluster.placement.TypePlacement;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;

/**
 * Runs {@code muster ctl reshard}. It opens the store as a node does, but in a local actor system, checks that the
 * cluster is stopped, and leaves the conversion to {@link ShardCountChange}.
 */
public final class StoreResharder implements Resharder {
    private final UnaryOperator<SystemStore> storeDecorator;

    /** Called by {@link java.util.ServiceLoader}. */
    public StoreResharder() {
        this(UnaryOperator.identity());
    }

    /** Creates a resharder whose writes pass through a decorator, with which tests interrupt it. */
    StoreResharder(UnaryOperator<SystemStore> storeDecorator) {
        this.storeDecorator = storeDecorator;
    }

    @Override
    public StoreCommandResult reshard(Request request) {
        NodeSettings.Storage.Store kind =
                NodeSettings.Storage.Store.valueOf(request.store().toUpperCase(Locale.ROOT));
        Config config = ClusterStoreOptions.systemConfig(request.store(), request.storeConfig());
        NodeStore store = new NodeStore(kind, config, null);
        String identity = store.provider().check(config).identity();
        Path file = store.description().file();
        if (file != null && request.isApplied()) {
            // SQLite drops the cluster record when its last user has stopped, so the file lock is the evidence.
            LockedJournal.requireUnused(file);
        }
        ActorSystem system = ActorSystem.create(
                "muster-ctl",
                store.toSystemSetup(
                        config.withValue(NodeStore.JOURNAL_IDENTITY_KEY, ConfigValueFactory.fromAnyRef(identity))));
        try {
            return reshard(system, request, file != null || request.isStopConfirmed());
        } catch (StartupRejectedException storeFailure) {
            throw new IllegalStateException(storeFailure.getMessage(), storeFailure);
        } finally {
            system.terminate();
            system.getWhenTerminated().toCompletableFuture().join();
        }
    }

    private StoreCommandResult reshard(ActorSystem system, Request request, boolean isKnownToBeStopped) {
        // Read first, because a node that starts and stops after the types were read may have added one.
        Witness witness = NodeStore.open(system).witness(request.clusterName());
        ClusterRecord before = readRecord(witness);
        ShardCountChange change = new ShardCountChange(
                system,
                () -> StoreReaders.openView(system),
                storeDecorator.apply(SystemStore.of(system)),
                request.clusterName(),
                request.unrecordedTypes(),
                request.shards(),
                request.newSeparators());
        String cluster = "cluster " + request.clusterName();
        String count = request.shards()
                + (request.shards() == 1 ? " shard" : " shards")
                + request.newSeparators().entrySet().stream()
                        .map(type ->
                                ", with " + type.getKey() + " placed by " + TypePlacement.describe(type.getValue()))
                        .collect(Collectors.joining());
        if (change.isComplete()) {
            return new StoreCommandResult(0, "The " + cluster + " already has " + count + "; nothing was changed.");
        }
        String table = formatTable(change.summarize());
        if (!request.isApplied()) {
            return new StoreCommandResult(
                    1,
                    table + "Nothing was changed. To convert the " + cluster + " to " + count
                            + ", stop all of its nodes and add --apply.");
        }
        if (!isKnownToBeStopped && (before.revision() < 1 || change.isClusterRecordUnused())) {
            throw new IllegalStateException("the store keeps no record of the members of the " + cluster
                    + ", so it cannot tell whether they are running. Stop all of them, and add --they-are-stopped");
        }
        change.apply(() -> requireStopped(request.clusterName(), before, readRecord(witness)));
        return new StoreCommandResult(
                0,
                table + "The " + cluster + " now has " + count + ". Start its nodes with muster.shards = "
                        + request.shards() + ".");
    }

    /** A node is in the record before it acts, and a cluster that has come and gone leaves a higher revision. */
    private static void requireStopped(String clusterName, ClusterRecord before, ClusterRecord now) {
        if (!now.voters().isEmpty()) {
            String addresses = now.voters().stream().map(NodeId::address).collect(Collectors.joining(","));
            throw new IllegalStateException("members of the cluster " + clusterName + " may be running at " + addresses
                    + "; stop them first. If they have stopped without leaving the cluster, run this with the same"
                    + " store options: muster ctl cluster without " + clusterName + " " + addresses
                    + " --they-are-stopped");
        } else if (now.revision() != before.revision()) {
            throw new IllegalStateException(
                    "a node of the cluster " + clusterName + " was started meanwhile; keep all nodes stopped");
        }
    }

    private static ClusterRecord readRecord(Witness witness) {
        try {
            return witness.read().toCompletableFuture().join();
        } catch (CompletionException failure) {
            throw new IllegalStateException("failed to read the cluster record: " + failure.getCause(), failure);
        }
    }

    private static String formatTable(List<TypeSummary> types) {
        int width = types.stream().mapToInt(type -> type.type().length()).reduce("TYPE".length(), Math::max);
        StringBuilder table = new StringBuilder(formatRow(width, "TYPE", "OLD-SHARDS", "SCHEDULED", "REMEMBERED"));
        for (TypeSummary type : types) {
            String shards = type.recordedShards().isPresent()
                    ? Integer.toString(type.recordedShards().getAsInt())
                    : type.isUnfinished() ? "unfinished" : "unknown";
            table.append(formatRow(width, type.type(), shards, type.scheduledEntities(), type.rememberedEntities()));
        }
        return table.toString();
    }

    private static String formatRow(int width, String type, String shards, Object scheduled, Object remembered) {
        return type + " ".repeat(width - type.length())
                + String.format(Locale.ROOT, "  %-10s  %-9s  %s", shards, scheduled, remembered) + "\n";
    }
}
