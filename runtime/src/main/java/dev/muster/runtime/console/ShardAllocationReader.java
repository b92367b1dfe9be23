package dev.muster.runtime.console;

import static scala.jdk.javaapi.CollectionConverters.asJava;

import com.typesafe.config.Config;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.ddata.LWWRegister;
import org.apache.pekko.cluster.ddata.LWWRegisterKey;
import org.apache.pekko.cluster.ddata.Replicator;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$State;
import org.apache.pekko.pattern.Patterns;

/**
 * This node's replica of the table in which the coordinator of an entity type keeps the owners of its shards. A node's own routes know only the
 * shards that it has sent to, and asking the members would cost each of them, and fail while one is cut off. Thread safe.
 */
final class ShardAllocationReader {
    private static final String REPLICATOR = "/system/sharding/replicator";
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(10);
    private static final long MAX_WAIT_MILLIS = 200;

    private final ActorSystem<?> system;
    private final Map<String, SortedMap<String, Integer>> shardCountsByType = new ConcurrentHashMap<>();

    ShardAllocationReader(ActorSystem<?> system) {
        this.system = system;
    }

    /**
     * How many shards each member owns, by type and address. Waits for {@value #MAX_WAIT_MILLIS} ms at most, and gives the answer before for one that
     * is late. A type is left out if there was none yet, or if the application has given Pekko's sharding a role or another store.
     */
    Map<String, SortedMap<String, Integer>> readShardCounts(List<String> types) {
        Config sharding = system.settings().config().getConfig("pekko.cluster.sharding");
        if (sharding.getString("role").isEmpty()
                && sharding.getString("state-store-mode").equals("ddata")) {
            CompletableFuture.allOf(types.stream()
                            .map(type -> readCoordinatorState(type)
                                    .thenAccept(reply -> shardCountsByType.put(type, countShardsByOwner(reply))))
                            .toArray(CompletableFuture<?>[]::new))
                    .exceptionally(failure -> null)
                    .completeOnTimeout(null, MAX_WAIT_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
        }
        return shardCountsByType;
    }

    private CompletableFuture<Object> readCoordinatorState(String type) {
        Object query = new Replicator.Get<>(LWWRegisterKey.create(type + "CoordinatorState"), Replicator.readLocal());
        return Patterns.ask(system.classicSystem().actorSelection(REPLICATOR), query, ASK_TIMEOUT)
                .toCompletableFuture();
    }

    private SortedMap<String, Integer> countShardsByOwner(Object reply) {
        if (reply instanceof Replicator.NotFound<?>) {
            return Collections.emptySortedMap();
        }
        LWWRegister<?> register = (LWWRegister<?>) ((Replicator.GetSuccess<?>) reply).dataValue();
        SortedMap<String, Integer> counts = new TreeMap<>();
        asJava(((ShardCoordinator$Internal$State) register.getValue()).regions())
                .forEach((region, shards) ->
                        counts.merge(formatAddress(region.path().address()), shards.size(), Integer::sum));
        return counts;
    }

    private String formatAddress(Address regionAddress) {
        Address absolute = regionAddress.hasGlobalScope() ? regionAddress : system.address();
        return absolute.getHost().orElseThrow() + ":" + absolute.getPort().orElseThrow();
    }
}
