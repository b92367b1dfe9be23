package dev.muster.runtime.pekko;

import static scala.jdk.javaapi.CollectionConverters.asJava;

import com.typesafe.config.Config;
import dev.muster.membership.threads.NodeThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.ddata.LWWRegister;
import org.apache.pekko.cluster.ddata.LWWRegisterKey;
import org.apache.pekko.cluster.ddata.Replicator;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$State;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;

/**
 * Reads shard ownership from this node's replica of each shard coordinator's state.
 *
 * <p>The alternatives are worse: a node's routing table covers only the shards that it has sent to, and querying the
 * members would load all of them and fail while one is unreachable. Thread safe.
 */
public final class ShardAllocationReader {
    private static final String REPLICATOR = "/system/sharding/replicator";
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(10);
    private static final long MAX_WAIT_MILLIS = 200;

    private final ActorSystem<?> system;
    private final Map<String, SortedMap<String, List<Integer>>> allocationsByType = new ConcurrentHashMap<>();

    public ShardAllocationReader(ActorSystem<?> system) {
        this.system = system;
    }

    /**
     * Returns the shards that each member owns, by entity type and address. Waits at most
     * {@value #MAX_WAIT_MILLIS} ms, and uses the previous result for a type whose reply is late. A type is omitted if
     * it has no result yet, or if the application has configured Pekko's sharding with a role or another state store.
     */
    public Map<String, SortedMap<String, List<Integer>>> readAllocations(List<String> types) {
        Config sharding = system.settings().config().getConfig("pekko.cluster.sharding");
        if (sharding.getString("role").isEmpty()
                && sharding.getString("state-store-mode").equals("ddata")) {
            CompletableFuture<@Nullable Void> replies = CompletableFuture.allOf(types.stream()
                            .map(type -> readCoordinatorState(type)
                                    .thenAccept(reply -> allocationsByType.put(type, groupShardsByOwner(reply))))
                            .toArray(CompletableFuture<?>[]::new))
                    .exceptionally(failure -> null);
            NodeThreads.of(system)
                    .completeOnTimeout(replies, null, Duration.ofMillis(MAX_WAIT_MILLIS))
                    .join();
        }
        return allocationsByType;
    }

    private CompletableFuture<Object> readCoordinatorState(String type) {
        Object query = new Replicator.Get<>(LWWRegisterKey.create(type + "CoordinatorState"), Replicator.readLocal());
        try {
            return Patterns.ask(system.classicSystem().actorSelection(REPLICATOR), query, ASK_TIMEOUT)
                    .toCompletableFuture();
        } catch (IllegalStateException terminated) { // The console outlasts a node that has been downed.
            return CompletableFuture.failedFuture(terminated);
        }
    }

    private SortedMap<String, List<Integer>> groupShardsByOwner(Object reply) {
        if (reply instanceof Replicator.NotFound<?>) {
            return Collections.emptySortedMap();
        }
        LWWRegister<?> register = (LWWRegister<?>) ((Replicator.GetSuccess<?>) reply).dataValue();
        SortedMap<String, List<Integer>> shardsByOwner = new TreeMap<>();
        asJava(((ShardCoordinator$Internal$State) register.getValue()).regions())
                .forEach((region, shards) -> asJava(shards)
                        .forEach(shard -> shardsByOwner
                                .computeIfAbsent(formatAddress(region.path().address()), first -> new ArrayList<>())
                                .add(Integer.valueOf(shard))));
        return shardsByOwner;
    }

    private String formatAddress(Address regionAddress) {
        Address absolute = regionAddress.hasGlobalScope() ? regionAddress : system.address();
        return absolute.getHost().orElseThrow() + ":" + absolute.getPort().orElseThrow();
    }
}
