package dev.muster.persistence.ctl;

import com.typesafe.config.Config;
import dev.muster.membership.NodeId;
import dev.muster.membership.record.ClusterRecord;
import dev.muster.membership.record.RecordFlags;
import dev.muster.membership.record.Witness;
import dev.muster.membership.store.AcquiredState;
import dev.muster.persistence.cluster.ClusterStoreOptions;
import dev.muster.persistence.command.CommandArguments;
import dev.muster.persistence.command.StoreCommandResult;
import dev.muster.persistence.command.StoreOption;
import dev.muster.persistence.provider.CassandraProvider;
import dev.muster.persistence.provider.PostgresqlProvider;
import dev.muster.persistence.provider.SqliteProvider;
import dev.muster.persistence.provider.StoreProvider;
import dev.muster.persistence.reading.History;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.DatabaseStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.ActorSystem;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code muster ctl restored}, which begins a new {@link History} in a store. It is safe to repeat. */
public final class RestoredCommand {
    private static final String USAGE = """
            usage: muster ctl restored [--they-are-stopped | --nothing-lost] [OPTIONS]
              Records that the store was restored from a backup or has lost writes, and lists what that affects. Run it
              before any node starts on the store.
              --they-are-stopped       confirms that all nodes are stopped, which only SQLite can check
              --nothing-lost           only lets nodes start on a copy that has every write, as after a move to another
                                       server; nodes may be running
            """ + ClusterStoreOptions.USAGE;

    private static final String EFFECTS = """
            Consumers: %s.
              An SQL consumer that has handled a lost event stalls until you reset it and rebuild its output.
              Other consumers continue from the backup, and their receivers keep the effects of lost events.
            Readers of eventsOf fail at the offset of a lost event. Feeds that resume from an older position report a gap.
            Views are built again when the nodes start.
            Workflows, reminders and outbox messages continue from the backup, so their calls can happen again.
            Entities that were erased since the backup are back; erase them again.""";

    /** The entity type of the runtime module's shares, whose ids are {@code consumer|type|number}. */
    private static final String SHARE_TYPE = "muster-consumer";

    /** On Cassandra, the search reads the ids of all durable states. */
    private static final Duration MAX_SEARCH_TIME = Duration.ofSeconds(30);

    private static final class Options {
        @Option(names = "--they-are-stopped", arity = "0")
        boolean isStopConfirmed;

        @Option(names = "--nothing-lost", arity = "0")
        boolean isNothingLost;

        @Mixin
        ClusterStoreOptions store;

        Options(Map<String, String> environment) {
            this.store = new ClusterStoreOptions(environment);
        }
    }

    private RestoredCommand() {}

    /**
     * Runs the command without exiting.
     *
     * @param arguments the arguments after {@code restored}
     * @throws IllegalArgumentException if the arguments are invalid
     * @throws IllegalStateException if nodes may be running, or the store fails
     */
    public static StoreCommandResult run(List<String> arguments, Map<String, String> environment) {
        Options options = new Options(environment);
        StoreOption.Kind kind = options.store.select(CommandArguments.parse(options, arguments, word -> false, USAGE));
        StoreProvider provider = switch (kind) {
            case SQLITE -> new SqliteProvider();
            case POSTGRESQL -> new PostgresqlProvider(null);
            case CASSANDRA -> new CassandraProvider();
        };
        Config config = ClusterStoreOptions.systemConfig(provider.name(), options.store.storeConfig(kind));
        if (!options.isNothingLost) {
            if (kind != StoreOption.Kind.SQLITE && !options.isStopConfirmed) {
                throw new IllegalStateException("nothing was changed, because a backup cannot show whether nodes are"
                        + " running. Stop all nodes that use the store, and add --they-are-stopped");
            }
            provider.prepareRestore(config);
        }
        String location = provider.check(config).location();
        ActorSystem system = ActorSystem.create("muster-ctl", config);
        try {
            DatabaseStore store = provider.storeOf(system);
            String report = options.isNothingLost
                    ? "The store in " + location + " continues its history."
                    : "Recorded the restore of the store in " + location + ". " + beginHistory(store);
            await(store.restores().markRecorded());
            return new StoreCommandResult(0, report);
        } finally {
            system.terminate();
            system.getWhenTerminated().toCompletableFuture().join();
        }
    }

    private static String beginHistory(DatabaseStore store) {
        AcquiredState stored = await(store.acquireState(History.STATE_ID));
        History history = stored.value()
                .map(text -> History.parse((String) text))
                .orElse(History.ORIGINAL)
                .after(await(store.restores().describeRestore()));
        await(store.writeState(History.STATE_ID, stored.fence(), stored.fence().revision() + 1, history.toText()));
        await(store.restores().listClusters()).forEach(cluster -> removeMembers(store.witness(cluster)));
        return "The keys of new events end in @" + Long.toHexString(history.id()) + ".\n"
                + EFFECTS.formatted(describeConsumers(store));
    }

    /** New nodes would otherwise wait for a quorum of the members that were running when the backup was made. */
    private static void removeMembers(Witness witness) {
        ClusterRecord record = await(witness.read());
        if (!record.voters().isEmpty()) {
            List<NodeId> removed = new ArrayList<>(record.out());
            removed.addAll(record.voters());
            await(witness.replace(
                    RecordFlags.withoutChallenge(record.next(record.clusterId(), new TreeSet<>(), removed))));
        }
    }

    private static String describeConsumers(DatabaseStore store) {
        SortedSet<String> names = new TreeSet<>();
        long deadlineNanos = System.nanoTime() + MAX_SEARCH_TIME.toNanos();
        Optional<String> cursor = Optional.empty();
        do {
            try (StoreReader reader = store.openReader()) {
                StoreReader.IdPage page =
                        reader.listIds(SHARE_TYPE, StoreReader.IdSource.STATES, cursor, StoreReader.MAX_IDS_PER_PAGE);
                page.ids().forEach(id -> names.add(id.substring(0, id.indexOf('|'))));
                cursor = page.next();
            }
        } while (cursor.isPresent() && System.nanoTime() - deadlineNanos < 0);
        return (names.isEmpty() ? "none found" : String.join(", ", names))
                + (cursor.isPresent() ? " (the search was cut short; muster ctl consumers lists all)" : "");
    }

    private static <T> T await(CompletionStage<T> request) {
        try {
            return request.toCompletableFuture().join();
        } catch (CompletionException failure) {
            throw new IllegalStateException(
                    "failed to record the restore; run the command again before you start a node: "
                            + failure.getCause(),
                    failure);
        }
    }
}
