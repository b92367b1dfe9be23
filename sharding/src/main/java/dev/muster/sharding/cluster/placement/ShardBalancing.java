package dev.muster.sharding.cluster.placement;

import com.typesafe.config.Config;
import dev.muster.entities.lifecycle.HandOffDeadlines;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Polls the hosts for their {@link LoadReport}s, and runs the {@link Rebalancer} of each entity type and the
 * {@link LoadBalancer} of them all. Every node has one instance, but it is active only on the oldest member, which runs
 * the coordinators of all types. Nothing is stored or replicated, so a new coordinator starts without history. Thread
 * safe.
 */
public final class ShardBalancing {
    private static final Logger LOG = OneLineLogger.of(ShardBalancing.class);
    private static final Duration MAX_POLL_INTERVAL = Duration.ofSeconds(5);
    private static final int MIN_POLLS_PER_MEASUREMENT = 6;

    private final BiConsumer<String, String> requestReport;
    private final Predicate<String> couldUseGroupCommit;
    private final long pollIntervalNanos;
    private final LoadBalancer loadBalancer;

    @GuardedBy("this")
    private final MoveTurns turns;

    /** By the name of a type, or of a group's types joined with {@code +}. */
    @GuardedBy("this")
    private final Map<String, CoordinatedType> types = new TreeMap<>();

    /** An entity type, or a placement group that is balanced like one. */
    private static final class CoordinatedType {
        private final SortedSet<String> names;
        private final @Nullable PlacementGroup group;
        private final Rebalancer rebalancer;
        private List<PlacementMember> polledPeers = List.of();
        private long polledNanos;
        /** The latest layout, or null if the type has no host. */
        private @Nullable ShardLayout layout;

        private boolean isSettled;

        /** Why shards last started to move. The types of a group follow after the plan has ended. */
        private MoveCause moveCause = MoveCause.QUOTA;

        CoordinatedType(SortedSet<String> names, PlacementPolicy policy) {
            this.names = names;
            group = names.size() > 1 ? new PlacementGroup(names) : null;
            rebalancer = new Rebalancer(policy);
        }
    }

    /**
     * Creates the instance of a node.
     *
     * @param requestReport asks the member at an address, the first argument, for its report on an entity type
     * @param couldUseGroupCommit whether the warning about a hot key of the named type should recommend group commit
     */
    public ShardBalancing(
            Config config,
            HandOffDeadlines deadlines,
            BiConsumer<String, String> requestReport,
            Predicate<String> couldUseGroupCommit) {
        this.turns = new MoveTurns(deadlines);
        LoadBalancingSettings settings = readSettings(config);
        this.requestReport = requestReport;
        this.couldUseGroupCommit = couldUseGroupCommit;
        this.pollIntervalNanos =
                Math.min(MAX_POLL_INTERVAL.toNanos(), settings.interval().toNanos() / MIN_POLLS_PER_MEASUREMENT);
        this.loadBalancer = new LoadBalancer(settings, System.nanoTime());
    }

    /**
     * Reads {@code muster.load-balancing} from a node's configuration.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public static LoadBalancingSettings readSettings(Config config) {
        Config section = config.getConfig("muster.load-balancing");
        return new LoadBalancingSettings(
                section.getBoolean("enabled"), section.getInt("min-rate"), section.getDuration("interval"));
    }

    public synchronized void onReport(String typeName, String address, LoadReport report) {
        CoordinatedType type = find(typeName);
        if (type != null) {
            (type.group == null ? Optional.of(report) : type.group.addReport(typeName, address, report))
                    .ifPresent(whole -> {
                        type.rebalancer.onReport(address, whole);
                        loadBalancer.onReport(nameOf(type.names), address, whole, System.nanoTime());
                    });
        }
    }

    /**
     * Sets the types that are placed together, and discards the history of any that were grouped in another way.
     *
     * @param names a single type, or the types of a placement group
     */
    synchronized void placeTogether(SortedSet<String> names, PlacementPolicy policy) {
        if (!types.containsKey(nameOf(names))) {
            types.values().removeIf(type -> !Collections.disjoint(type.names, names));
            types.put(nameOf(names), new CoordinatedType(names, policy));
        }
    }

    private static String nameOf(SortedSet<String> names) {
        return String.join("+", names);
    }

    @GuardedBy("this")
    private @Nullable CoordinatedType find(String typeName) {
        CoordinatedType alone = types.get(typeName);
        return alone != null
                ? alone
                : types.values().stream()
                        .filter(type -> type.names.contains(typeName))
                        .findAny()
                        .orElse(null);
    }

    /** Returns the host for each of the unassigned shards of a type. */
    synchronized SortedMap<ShardId, String> hostsFor(
            String typeName, SortedSet<ShardId> shards, PlacementPolicy policy, ShardLayout layout) {
        CoordinatedType type = find(typeName);
        if (type != null && type.group != null) {
            return type.group.hostsFor(shards, policy, layout);
        }
        SortedMap<String, List<ShardId>> hosted = new TreeMap<>();
        layout.shardsByHost().forEach((address, onHost) -> hosted.put(address, new ArrayList<>(onHost)));
        SortedMap<ShardId, String> hosts = new TreeMap<>();
        SortedSet<ShardId> unplanned = new TreeSet<>(shards);
        plannedHosts(typeName, layout.peers()).forEach((shard, address) -> {
            List<ShardId> onTarget = hosted.get(address);
            if (onTarget != null && unplanned.remove(shard)) {
                hosts.put(shard, address);
                onTarget.add(shard);
            }
        });
        hosts.putAll(policy.currentAllocation(layout.placement(), hosted, layout.peers())
                .hostsFor(unplanned));
        return hosts;
    }

    /** Returns the shards of a type that should start moving now. Called at every rebalance interval. */
    synchronized SortedSet<ShardId> shardsToMove(String typeName, PlacementPolicy policy, ShardLayout layout) {
        CoordinatedType type = find(typeName);
        if (type == null) {
            type = new CoordinatedType(new TreeSet<>(Set.of(typeName)), policy);
            types.put(typeName, type);
        }
        PlacementGroup group = type.group;
        if (group == null) {
            return rebalance(type, layout);
        }
        ShardLayout merged = group.merge(typeName, layout).orElse(null);
        if (merged == null) {
            type.layout = null;
            return new TreeSet<>();
        }
        SortedSet<ShardId> due = rebalance(type, merged);
        group.reassign(due, type.rebalancer.plannedHosts(merged.peers()), policy, merged);
        return group.shardsToMove(policy, layout);
    }

    @GuardedBy("this")
    private SortedSet<ShardId> rebalance(CoordinatedType type, ShardLayout layout) {
        long nowNanos = System.nanoTime();
        pollIfDue(type, layout, nowNanos);
        SortedSet<ShardId> due = type.rebalancer.shardsToMove(layout, nowNanos);
        if (!due.isEmpty()) {
            type.moveCause = type.rebalancer.moveCause();
        }
        type.isSettled = due.isEmpty()
                && layout.moving().isEmpty()
                && layout.isStable()
                && !type.rebalancer.hasPlan()
                && type.layout != null
                && type.layout.peers().equals(layout.peers());
        type.layout = layout;
        balanceLoad(nowNanos);
        return due;
    }

    /** Returns the cause of the moves that {@link #shardsToMove} has just returned, if there were any. */
    synchronized MoveCause moveCause(String typeName) {
        CoordinatedType type = find(typeName);
        return type == null ? MoveCause.QUOTA : type.moveCause;
    }

    /** Excludes a type whose shards cannot move from load balancing, so that it does not hold up the others. */
    synchronized void suspend(String typeName) {
        CoordinatedType type = find(typeName);
        if (type != null) {
            type.layout = null;
            if (type.group != null) {
                type.group.suspend(typeName);
            }
        }
    }

    /** See {@link MoveTurns#take}. */
    synchronized Optional<String> takeTurn(String typeName, Set<String> hostsWithDueShards, boolean isMoving) {
        return turns.take(typeName, hostsWithDueShards, isMoving, System.nanoTime());
    }

    /** See {@link Rebalancer#plannedHosts}. */
    synchronized SortedMap<ShardId, String> plannedHosts(String typeName, List<PlacementMember> peers) {
        CoordinatedType type = find(typeName);
        return type == null ? new TreeMap<>() : type.rebalancer.plannedHosts(peers);
    }

    @GuardedBy("this")
    private void balanceLoad(long nowNanos) {
        SortedMap<String, ShardLayout> layouts = new TreeMap<>();
        for (Map.Entry<String, CoordinatedType> entry : types.entrySet()) {
            ShardLayout layout = entry.getValue().layout;
            if (layout != null) {
                if (!entry.getValue().isSettled) {
                    loadBalancer.rest(nowNanos);
                    return;
                }
                layouts.put(entry.getKey(), layout);
            }
        }
        for (LoadBalancer.Output output : loadBalancer.tick(layouts, nowNanos)) {
            if (output instanceof LoadBalancer.Move move) {
                startMove(move, nowNanos);
            } else if (output instanceof LoadBalancer.HotKey hotKey) {
                logHotKey(hotKey);
            } else {
                throw new AssertionError("unhandled " + output);
            }
        }
    }

    @GuardedBy("this")
    private void startMove(LoadBalancer.Move move, long nowNanos) {
        types.forEach((name, type) -> {
            type.rebalancer.yieldToLoad();
            if (name.equals(move.type())) {
                type.rebalancer.startMove(move, nowNanos);
            }
        });
        LOG.info(
                "Moving shard [{}] of [{}] from [{}] to [{}]{} to balance the load: it receives {} of that node's {} messages per second",
                move.shard(),
                move.type(),
                move.from(),
                move.to(),
                move.returned() == null ? "" : " in exchange for shard [" + move.returned() + "]",
                Math.round(move.shardRate()),
                Math.round(move.hostRate()));
    }

    private void logHotKey(LoadBalancer.HotKey hotKey) {
        LOG.warn(
                "Hot key: {} [{}] receives {} of the {} messages per second of the overloaded node [{}]. Its shard [{}] stays there. To spread this load, split the entity.{}",
                hotKey.type(),
                hotKey.entityId(),
                Math.round(hotKey.entityRate()),
                Math.round(hotKey.hostRate()),
                hotKey.host(),
                hotKey.shard(),
                couldUseGroupCommit.test(hotKey.type())
                        ? " If most of the messages write, try EntitySettings.withGroupCommit() first."
                        : "");
    }

    /** Also polls when the members change, because shards are then about to move. */
    private void pollIfDue(CoordinatedType type, ShardLayout layout, long nowNanos) {
        boolean isDue = !layout.peers().equals(type.polledPeers) || nowNanos - type.polledNanos >= pollIntervalNanos;
        if (isDue) {
            type.polledPeers = layout.peers();
            type.polledNanos = nowNanos;
            for (PlacementHost host : layout.placement().hosts()) {
                if (!layout.shardsOn(host.address()).isEmpty()) {
                    type.names.forEach(name -> requestReport.accept(host.address(), name));
                }
            }
        }
    }
}
