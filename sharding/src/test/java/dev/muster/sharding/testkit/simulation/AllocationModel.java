package dev.muster.sharding.testkit.simulation;

import dev.muster.sharding.cluster.routing.ControlMessage;
import dev.muster.sharding.cluster.routing.RoutingAccess;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.PoisonPill;
import org.apache.pekko.actor.Props;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.jspecify.annotations.Nullable;

/**
 * Models Pekko's coordinator and regions for one entity type. A shard has at most one home, and gets the next only after
 * its owner actor has stopped or its node has been removed. The coordinator itself never fails.
 */
final class AllocationModel {
    private final RoutedCluster cluster;
    private final String typeName;
    private final List<Shard> shards;
    private final Map<RoutedNode, ActorRef> regions = new LinkedHashMap<>();
    private final Set<RoutedNode> draining = new HashSet<>();

    private static final class Shard {
        final int number;
        final List<Object> buffered = new ArrayList<>();
        /** The releases that have asked for it to be moved, for as long as they have a host. */
        final List<SimulatedApplication> avoidedReleases = new ArrayList<>();

        @Nullable
        RoutedNode home;

        boolean isMoving;

        Shard(int number) {
            this.number = number;
        }
    }

    private record Deliver(Shard shard, Object message) {}

    private record HandOff(Shard shard) {}

    private record OwnerStopped(Shard shard) {}

    AllocationModel(RoutedCluster cluster, String typeName) {
        this.cluster = cluster;
        this.typeName = typeName;
        this.shards = IntStream.range(0, cluster.settings().shards())
                .mapToObj(Shard::new)
                .toList();
        rebalance();
    }

    ActorRef startRegion(RoutedNode node, Props ownerProps) {
        ActorRef region = node.startActor(Props.create(Region.class, () -> new Region(node, ownerProps)), typeName);
        regions.put(node, region);
        return region;
    }

    void onRegionEnded(RoutedNode node) {
        regions.remove(node);
        draining.remove(node);
        List<SimulatedApplication> releases =
                regions.keySet().stream().map(AllocationModel::releaseOf).toList();
        shards.forEach(shard -> shard.avoidedReleases.retainAll(releases));
        shardsOf(node).forEach(this::reallocate);
    }

    private List<Shard> shardsOf(RoutedNode node) {
        return shards.stream().filter(shard -> shard.home == node).toList();
    }

    /** Records that a node's release cannot serve an entity of a shard, as {@code UnreadShardTable} does. */
    void onUnread(int shard, RoutedNode node) {
        List<SimulatedApplication> avoided = shards.get(shard).avoidedReleases;
        if (regions.containsKey(node) && !avoided.contains(releaseOf(node))) {
            avoided.add(releaseOf(node));
        }
    }

    private static SimulatedApplication releaseOf(RoutedNode node) {
        return node.process().application();
    }

    /** Returns the hosts that a shard is limited to, or none if it may run on any. */
    private List<RoutedNode> findReaders(Shard shard) {
        return regions.keySet().stream()
                .filter(node -> !shard.avoidedReleases.isEmpty()
                        && !draining.contains(node)
                        && !shard.avoidedReleases.contains(releaseOf(node)))
                .toList();
    }

    private Optional<RoutedNode> findEmptiest(Shard shard, @Nullable RoutedNode formerHome) {
        List<RoutedNode> readers = findReaders(shard);
        return regions.keySet().stream()
                .filter(node -> !draining.contains(node) && (readers.isEmpty() || readers.contains(node)))
                .min(Comparator.comparing(node ->
                        node == formerHome ? Integer.MAX_VALUE : shardsOf(node).size()));
    }

    private void route(Shard shard, Object message) {
        if (shard.home == null) {
            shard.home = findEmptiest(shard, null).orElse(null);
        }
        if (shard.isMoving) {
            shard.buffered.add(message);
        } else if (shard.home != null) {
            tellRegion(shard.home, new Deliver(shard, message));
        }
    }

    private void tellRegion(RoutedNode node, Object message) {
        cluster.afterLatency(() -> node.receive(typeName, message, ActorRef.noSender()));
    }

    private void reallocate(Shard shard) {
        shard.home = findEmptiest(shard, shard.home).orElse(null);
        shard.isMoving = false;
        route(shard, RoutingAccess.startMessage(shard.number));
        shard.buffered.forEach(message -> route(shard, message));
        shard.buffered.clear();
        Object moved = new ControlMessage.ShardsMoved(typeName, List.of(shard.number));
        cluster.nodes()
                .forEach(node -> cluster.afterLatency(
                        () -> node.receive(RoutingAccess.CONTROL_ACTOR, moved, ActorRef.noSender())));
    }

    private void handOff(Shard shard, RoutedNode from) {
        if (shard.home == from && !shard.isMoving) {
            shard.isMoving = true;
            tellRegion(from, new HandOff(shard));
        }
    }

    /** Moves a leaving node's shards in groups of random sizes. Pekko's region stops when none is left. */
    private void drain(RoutedNode node) {
        List<Shard> remaining = shardsOf(node);
        if (remaining.isEmpty()) {
            tellRegion(node, PoisonPill.getInstance());
        } else {
            remaining.stream().filter(shard -> cluster.random().nextBoolean()).forEach(shard -> handOff(shard, node));
            cluster.afterMillis(cluster.random().nextInt(10, 300), () -> drain(node));
        }
    }

    /** Evens out the shards, and sometimes moves one anyway, as balancing by load does. */
    private void rebalance() {
        cluster.afterMillis(cluster.random().nextInt(100, 800), this::rebalance);
        if (shards.stream().anyMatch(shard -> !findReaders(shard).isEmpty())) {
            moveToReaders();
            return;
        }
        Shard shard = shards.get(cluster.random().nextInt(shards.size()));
        RoutedNode home = shard.home;
        RoutedNode target = findEmptiest(shard, home).orElse(home);
        if (home == null
                || home == target
                || shard.isMoving
                || !draining.isEmpty()
                || (shardsOf(home).size() <= shardsOf(target).size() + 1
                        && cluster.random().nextInt(25) != 0)) {
            return;
        }
        ActorRef replyTo =
                cluster.newRef(regions.keySet().iterator().next().address(), "coordinator", (reply, sender) -> {
                    if (reply instanceof ControlMessage.HandOffPrepared) {
                        cluster.afterLatency(() -> handOff(shard, home));
                    }
                });
        home.receive(
                RoutingAccess.CONTROL_ACTOR,
                new ControlMessage.PrepareHandOff(typeName, List.of(shard.number), 1),
                replyTo);
    }

    private void moveToReaders() {
        for (Shard shard : shards) {
            List<RoutedNode> readers = findReaders(shard);
            if (shard.home != null && !readers.isEmpty() && !readers.contains(shard.home)) {
                handOff(shard, shard.home);
            }
        }
    }

    /** The parent of a node's owner actors. One that has stopped by itself starts again with the next message. */
    private final class Region extends AbstractActor {
        private final RoutedNode node;
        private final Props ownerProps;
        private final Map<Shard, ActorRef> owners = new HashMap<>();
        private final Set<Shard> handingOff = new HashSet<>();

        Region(RoutedNode node, Props ownerProps) {
            this.node = node;
            this.ownerProps = ownerProps;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(Deliver.class, deliver -> deliver(deliver.shard(), deliver.message()))
                    .match(HandOff.class, handOff -> stopOwner(handOff.shard()))
                    .match(OwnerStopped.class, stopped -> onOwnerStopped(stopped.shard()))
                    .matchEquals(
                            ShardRegion.gracefulShutdownInstance(), request -> cluster.afterLatency(this::startDrain))
                    .matchAny(message -> route(shards.get(RoutingAccess.shardOf(message)), message))
                    .build();
        }

        private void startDrain() {
            if (regions.containsKey(node) && draining.add(node)) {
                drain(node);
            }
        }

        private void deliver(Shard shard, Object message) {
            if (shard.home == node && !shard.isMoving) {
                owners.computeIfAbsent(shard, this::startOwner).tell(message, getSelf());
            }
        }

        private ActorRef startOwner(Shard shard) {
            return getContext()
                    .watchWith(
                            getContext().actorOf(ownerProps, Integer.toString(shard.number)), new OwnerStopped(shard));
        }

        private void stopOwner(Shard shard) {
            if (owners.containsKey(shard)) {
                handingOff.add(shard);
                owners.get(shard).tell(RoutingAccess.STOP_SHARD, getSelf());
            } else {
                confirmHandOff(shard);
            }
        }

        private void onOwnerStopped(Shard shard) {
            owners.remove(shard);
            cluster.observer().onShardStopped(node, typeName, shard.number);
            if (handingOff.remove(shard)) {
                confirmHandOff(shard);
            }
        }

        private void confirmHandOff(Shard shard) {
            cluster.afterLatency(() -> {
                if (shard.home == node) {
                    reallocate(shard);
                }
            });
        }

        @Override
        public void postStop() {
            node.afterEntitiesStopped(() -> cluster.afterLatency(() -> onRegionEnded(node)));
        }
    }
}
