package dev.muster.sharding.cluster.placement;

import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a busy shard moves away from an overloaded host. Load is messages per second, added up over all entity
 * types. Not thread safe.
 *
 * <p>The balancer alternates between resting and measuring, each for one interval. Any move, membership change or
 * rollout starts a new rest, so a measurement always describes one fixed allocation. A measurement leads to at most one
 * move. A host is overloaded if it exceeds the configured floor and its weighted share by a margin, and was above that
 * share most of the time. The share is computed among the hosts of a type for which it receives messages, because no
 * other host could take its load. If there are several such types, the lowest share applies.
 *
 * <p>If the move alone would violate the quotas of {@link ShardAllocation}, the target returns its quietest shard of
 * the same type, so the quotas never undo it. A move must lower the higher of the two hosts' loads by more than the
 * sampling error. Under a steady load the moves therefore end; under a changing one, a moved shard stays for
 * {@link #SHARD_REST_INTERVALS} intervals.
 *
 * <p>A <em>hot key</em> is a host's busiest entity, if it receives most messages of its shard and a sizable part of the
 * host's. Moving it would only move the problem and interrupt the most callers, so its shard stays and the others
 * leave. Lesser shards may move even if they have only one entity, which is the normal case for a type with few
 * entities.
 */
@Pure
final class LoadBalancer {
    static final int SHARD_REST_INTERVALS = 10;
    static final int HOT_KEY_REPORT_INTERVALS = 10;

    private static final double OVERLOAD_FACTOR = 1.2;
    /** A host that has begun to shed shards continues down to this factor, so that it does not end at the threshold. */
    private static final double RELIEF_FACTOR = 1.12;

    /** The target must end below this part of the source's load, so that the two do not just trade places. */
    private static final double MAX_TARGET_FRACTION = 0.95;

    private static final double MIN_GAIN_FRACTION = 0.002;
    private static final double HOT_KEY_HOST_FRACTION = 0.1;
    private static final int MIN_REPORTS = 3;
    /** A measurement that still lacks reports after this many intervals starts again. */
    private static final int MAX_MEASUREMENT_INTERVALS = 10;

    private static final int MAX_TARGETS_TRIED = 8;
    /** Hosts count one message in this many. */
    private static final int SAMPLE_WEIGHT = 16;

    private static final int MIN_STANDARD_ERRORS = 4;

    private final LoadBalancingSettings settings;
    private final long intervalNanos;
    private final Map<TypeOnHost, LoadWindow> windows = new HashMap<>();
    private final Map<TypedShard, Long> movedNanos = new HashMap<>();
    private final Map<String, Long> hotKeyReportedNanos = new TreeMap<>();
    /** The hosts that have shed a shard and have been overloaded in every measurement since. */
    private final Set<String> sheddingHosts = new TreeSet<>();

    private long measurementStartNanos;

    /** The result of a measurement. */
    sealed interface Output {}

    /**
     * Moves {@code shard} from an overloaded host to another.
     *
     * @param returned the shard that moves in the opposite direction, if the quotas need one
     */
    record Move(
            String type,
            ShardId shard,
            String from,
            String to,
            @Nullable ShardId returned,
            double shardRate,
            double hostRate)
            implements Output {}

    /** Reports the hot key of an overloaded host. */
    record HotKey(String type, String entityId, ShardId shard, String host, double entityRate, double hostRate)
            implements Output {}

    private record TypeOnHost(String type, String address) {}

    private record TypedShard(String type, ShardId shard) {}

    private record ShardLoad(String type, ShardId shard, double rate) {}

    private record HostLoad(
            PlacementHost host,
            List<ShardLoad> shards,
            double rate,
            double sustainedRate,
            @Nullable HotKey hotKey) {
        double ratePerWeight() {
            return rate / host.weight();
        }

        boolean isHotKeyShard(ShardLoad shard) {
            return hotKey != null
                    && hotKey.type().equals(shard.type())
                    && hotKey.shard().equals(shard.shard());
        }
    }

    /** A possible move, with the higher of the two hosts' loads per unit of weight after it. */
    private record Candidate(Move move, double peak) {}

    LoadBalancer(LoadBalancingSettings settings, long nowNanos) {
        this.settings = settings;
        this.intervalNanos = settings.interval().toNanos();
        this.measurementStartNanos = nowNanos + intervalNanos;
    }

    /** Discards the measurement and begins a rest. Called whenever shards are moving or the members are changing. */
    void rest(long nowNanos) {
        windows.clear();
        measurementStartNanos = nowNanos + intervalNanos;
    }

    void onReport(String type, String address, LoadReport report, long nowNanos) {
        if (settings.enabled() && nowNanos - measurementStartNanos > 0) {
            windows.computeIfAbsent(new TypeOnHost(type, address), key -> new LoadWindow())
                    .add(report);
        }
    }

    /** Evaluates the measurement if it is complete. The layouts, by entity type, must be stable. */
    List<Output> tick(SortedMap<String, ShardLayout> layouts, long nowNanos) {
        long measuredNanos = nowNanos - measurementStartNanos;
        if (!settings.enabled() || measuredNanos < intervalNanos) {
            return List.of();
        }
        boolean isComplete = hasAllReports(layouts);
        if (!isComplete && measuredNanos < MAX_MEASUREMENT_INTERVALS * intervalNanos) {
            return List.of();
        }
        List<HostLoad> hosts = isComplete ? measureHosts(layouts) : List.of();
        windows.clear();
        measurementStartNanos = nowNanos;
        movedNanos.values().removeIf(moved -> nowNanos - moved >= SHARD_REST_INTERVALS * intervalNanos);
        hotKeyReportedNanos.values().removeIf(last -> nowNanos - last >= HOT_KEY_REPORT_INTERVALS * intervalNanos);
        return decide(hosts, layouts, nowNanos);
    }

    private boolean hasAllReports(SortedMap<String, ShardLayout> layouts) {
        for (Map.Entry<String, ShardLayout> type : layouts.entrySet()) {
            for (PlacementHost host : type.getValue().placement().hosts()) {
                if (!type.getValue().shardsOn(host.address()).isEmpty()
                        && windowOf(type.getKey(), host).reportCount() < MIN_REPORTS) {
                    return false;
                }
            }
        }
        return true;
    }

    private LoadWindow windowOf(String type, PlacementHost host) {
        return windows.getOrDefault(new TypeOnHost(type, host.address()), new LoadWindow());
    }

    /** Returns the hosts of all types, the most loaded first. */
    private List<HostLoad> measureHosts(SortedMap<String, ShardLayout> layouts) {
        return layouts.values().stream()
                .flatMap(layout -> layout.placement().hosts().stream())
                .distinct()
                .map(host -> measureHost(host, layouts))
                .sorted(Comparator.comparingDouble(HostLoad::ratePerWeight).reversed())
                .toList();
    }

    private HostLoad measureHost(PlacementHost host, SortedMap<String, ShardLayout> layouts) {
        List<ShardLoad> shards = new ArrayList<>();
        double sustainedRate = 0;
        for (Map.Entry<String, ShardLayout> type : layouts.entrySet()) {
            LoadWindow window = windowOf(type.getKey(), host);
            for (ShardId shard : type.getValue().shardsOn(host.address())) {
                shards.add(new ShardLoad(type.getKey(), shard, window.rateOf(shard)));
            }
            sustainedRate += window.sustainedRate();
        }
        double rate = shards.stream().mapToDouble(ShardLoad::rate).sum();
        return new HostLoad(host, shards, rate, sustainedRate, findHotKey(host, rate, layouts.keySet()));
    }

    private @Nullable HotKey findHotKey(PlacementHost host, double hostRate, Collection<String> types) {
        HotKey hottest = null;
        for (String type : types) {
            LoadWindow window = windowOf(type, host);
            LoadReport.BusiestEntity entity = window.busiestEntity();
            if (entity != null && entity.percentOfShard() > 50) {
                double rate = window.rateOf(entity.shard()) * entity.percentOfShard() / 100;
                if (rate > (hottest == null ? HOT_KEY_HOST_FRACTION * hostRate : hottest.entityRate())) {
                    hottest = new HotKey(type, entity.id(), entity.shard(), host.address(), rate, hostRate);
                }
            }
        }
        return hottest;
    }

    private List<Output> decide(List<HostLoad> hosts, SortedMap<String, ShardLayout> layouts, long nowNanos) {
        Map<String, Double> meansByType = new TreeMap<>();
        layouts.forEach((type, layout) -> meansByType.put(type, meanPerWeight(hosts, layout)));
        List<HostLoad> overloaded =
                hosts.stream().filter(load -> isOverloaded(load, meansByType)).toList();
        sheddingHosts.retainAll(
                overloaded.stream().map(load -> load.host().address()).toList());
        List<Output> outputs = new ArrayList<>();
        for (HostLoad load : overloaded) {
            HotKey hotKey = load.hotKey();
            if (hotKey != null && hotKeyReportedNanos.putIfAbsent(hotKey.host(), nowNanos) == null) {
                outputs.add(hotKey);
            }
        }
        for (HostLoad source : overloaded) {
            Optional<Move> move = bestMove(source, hosts, layouts);
            if (move.isPresent()) {
                recordMove(move.get(), nowNanos);
                outputs.add(move.get());
                break;
            }
            sheddingHosts.remove(source.host().address());
        }
        return outputs;
    }

    /** Returns the mean load per unit of weight of the hosts of one type, including their load from other types. */
    private static double meanPerWeight(List<HostLoad> hosts, ShardLayout layout) {
        List<HostLoad> typeHosts = hosts.stream()
                .filter(load -> layout.shardsByHost().containsKey(load.host().address()))
                .toList();
        return typeHosts.stream().mapToDouble(HostLoad::rate).sum()
                / typeHosts.stream().mapToInt(load -> load.host().weight()).sum();
    }

    private boolean isOverloaded(HostLoad load, Map<String, Double> meansByType) {
        double mean = load.shards().stream()
                .filter(shard -> shard.rate() > 0)
                .mapToDouble(shard -> meansByType.getOrDefault(shard.type(), Double.POSITIVE_INFINITY))
                .min()
                .orElse(Double.POSITIVE_INFINITY);
        return load.rate() >= settings.minRate()
                && load.ratePerWeight() > allowedFactor(load) * mean
                && load.sustainedRate() > mean * load.host().weight();
    }

    private double allowedFactor(HostLoad load) {
        return sheddingHosts.contains(load.host().address()) ? RELIEF_FACTOR : OVERLOAD_FACTOR;
    }

    private void recordMove(Move move, long nowNanos) {
        sheddingHosts.add(move.from());
        movedNanos.put(new TypedShard(move.type(), move.shard()), nowNanos);
        ShardId returned = move.returned();
        if (returned != null) {
            movedNanos.put(new TypedShard(move.type(), returned), nowNanos);
        }
        rest(nowNanos);
    }

    private Optional<Move> bestMove(HostLoad source, List<HostLoad> hosts, SortedMap<String, ShardLayout> layouts) {
        double hotKeyShardRate = source.shards().stream()
                .filter(source::isHotKeyShard)
                .mapToDouble(ShardLoad::rate)
                .sum();
        if (source.rate() <= allowedFactor(source) * hotKeyShardRate) {
            return Optional.empty(); // Too little is left to be worth moving.
        }
        List<Candidate> candidates = new ArrayList<>();
        layouts.forEach((type, layout) -> hosts.stream()
                .filter(target -> target.ratePerWeight() < source.ratePerWeight()
                        && layout.shardsByHost().containsKey(target.host().address()))
                .sorted(Comparator.comparingDouble(HostLoad::ratePerWeight))
                .limit(MAX_TARGETS_TRIED)
                .forEach(target -> addCandidates(type, layout, source, target, candidates)));
        return candidates.stream()
                .min(Comparator.comparingDouble(Candidate::peak))
                .map(Candidate::move);
    }

    private void addCandidates(
            String type, ShardLayout layout, HostLoad source, HostLoad target, List<Candidate> candidates) {
        List<ShardLoad> movable = movableShards(source, type);
        if (movable.isEmpty()) {
            return;
        }
        String from = source.host().address();
        String to = target.host().address();
        ShardLoad returned = null;
        if (!layout.meetsQuotasAfterMove(movable.get(0).shard(), to)) {
            returned = movableShards(target, type).stream()
                    .min(Comparator.comparingDouble(ShardLoad::rate))
                    .orElse(null);
            if (returned == null) {
                return;
            }
        }
        double returnedRate = returned == null ? 0 : returned.rate();
        for (ShardLoad shard : movable) {
            double gain = shard.rate() - returnedRate;
            double sourceAfter = (source.rate() - gain) / source.host().weight();
            double targetAfter = (target.rate() + gain) / target.host().weight();
            if (gain > MIN_GAIN_FRACTION * source.rate()
                    && gain > MIN_STANDARD_ERRORS * standardError(shard.rate() + returnedRate)
                    && targetAfter < MAX_TARGET_FRACTION * source.ratePerWeight()) {
                Move move = new Move(
                        type,
                        shard.shard(),
                        from,
                        to,
                        returned == null ? null : returned.shard(),
                        shard.rate(),
                        source.rate());
                candidates.add(new Candidate(move, Math.max(sourceAfter, targetAfter)));
            }
        }
    }

    private List<ShardLoad> movableShards(HostLoad host, String type) {
        return host.shards().stream()
                .filter(shard -> shard.type().equals(type)
                        && !host.isHotKeyShard(shard)
                        && !movedNanos.containsKey(new TypedShard(type, shard.shard())))
                .toList();
    }

    /** Returns the standard error of a rate that was sampled for one interval, taking the samples as Poisson. */
    private double standardError(double rate) {
        return Math.sqrt(rate * SAMPLE_WEIGHT / settings.interval().toSeconds());
    }
}
