package dev.muster.benchmarks.manynodes;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.load.NodeEndpoint;
import dev.muster.benchmarks.load.PekkoMessage;
import dev.muster.benchmarks.load.StockPekkoNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent.CurrentClusterState;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;

/** A stock Pekko node with Cluster Sharding. Its entities store nothing and always reply with zero. */
record PekkoNode(ActorSystem system, ClusterSharding sharding) implements HostedNode {
    private static final EntityTypeKey<PekkoMessage> KEY = EntityTypeKey.create(PekkoMessage.class, "Tally");
    private static final int MUSTER_DEFAULT_SHARDS = 256;
    private static final Duration DEFAULT_PASSIVATION = Duration.ofMinutes(2);
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(5);

    /** Starts a node that joins the first seed, and waits until it is up. */
    static PekkoNode start(int port, List<Integer> seedPorts, Path dataDirectory) {
        BenchNodeConfig config = new BenchNodeConfig(
                new NodeEndpoint(NodeHost.ADDRESS, port),
                new NodeEndpoint(NodeHost.ADDRESS, seedPorts.get(0)),
                MUSTER_DEFAULT_SHARDS,
                DEFAULT_PASSIVATION,
                dataDirectory);
        ActorSystem system = StockPekkoNode.start(config, overrides());
        ClusterSharding sharding = ClusterSharding.get(Adapter.toTyped(system));
        sharding.init(Entity.of(KEY, context -> replyWithZero()));
        return new PekkoNode(system, sharding);
    }

    /** Allows many nodes in a JVM, and removes the hooks that Muster's jars add to every actor system. */
    private static Config overrides() {
        Map<String, Object> settings = new HashMap<>();
        settings.put("pekko.cluster.jmx.multi-mbeans-in-same-jvm", true);
        settings.put("pekko.cluster.configuration-compatibility-check.checkers.muster-downing", "");
        settings.put("pekko.remote.artery.advanced.instruments", List.of(MessageCounter.class.getName()));
        settings.put(
                "pekko.library-extensions",
                ConfigFactory.load().getStringList("pekko.library-extensions").stream()
                        .filter(className -> !className.startsWith("dev.muster."))
                        .toList());
        return ConfigFactory.parseMap(settings);
    }

    private static Behavior<PekkoMessage> replyWithZero() {
        return Behaviors.receiveMessage(message -> {
            ((PekkoMessage.TypedRequest) message).replyTo().tell(0L);
            return Behaviors.same();
        });
    }

    @Override
    public boolean seesMembers(int count) {
        CurrentClusterState state = Cluster.get(system).state();
        return state.members().size() == count
                && state.getUnreachable().isEmpty()
                && StreamSupport.stream(state.getMembers().spliterator(), false)
                        .allMatch(member -> member.status().equals(MemberStatus.up()));
    }

    @Override
    public boolean hasLease() {
        return true;
    }

    @Override
    public CompletionStage<Long> read(int entity) {
        return sharding.entityRefFor(KEY, Integer.toString(entity))
                .ask(
                        (ActorRef<Long> replyTo) -> new PekkoMessage.TypedRequest(new PekkoMessage.Touch(), replyTo),
                        ASK_TIMEOUT);
    }

    @Override
    public void leave() {
        StockPekkoNode.leave(system);
    }
}
