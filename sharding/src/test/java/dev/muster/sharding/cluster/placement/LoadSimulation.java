package dev.muster.sharding.cluster.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Runs a {@link LoadBalancer} together with the {@link Rebalancer} of each entity type. Hosts report rates with the
 * error that results from sampling one message in sixteen.
 */
final class LoadSimulation {
    static final LoadBalancingSettings DEFAULTS = new LoadBalancingSettings(true, 500, Duration.ofMinutes(1));
    static final int SHARDS = 256;

    final List<LoadBalancer.Move> moves = new ArrayList<>();
    final List<LoadBalancer.HotKey> hotKeys = new ArrayList<>();
    final SortedMap<String, SimulatedType> types = new TreeMap<>();
    final LoadBalancer balancer;
    long nowNanos;

    private final List<PlacementHost> hosts;
    private final Random random;

    static final class SimulatedType {
        final List<PlacementHost> hosts;
        final RebalancerSimulation cluster;
        final double[] rates = new double[SHARDS];
        /** The rate of each shard's busiest entity. */
        final double[] topRates = new double[SHARDS];

        SimulatedType(List<PlacementHost> hosts) {
            this.hosts = hosts;
            cluster = new RebalancerSimulation(SHARDS, hosts);
        }

        void addEntity(ShardId shard, double rate) {
            rates[shard.number()] += rate;
            topRates[shard.number()] = Math.max(topRates[shard.number()], rate);
            if (!cluster.inUse.contains(shard)) {
                cluster.use(List.of(shard));
            }
        }

        List<ShardId> shardsOn(PlacementHost host) {
            return List.copyOf(cluster.hosted.getOrDefault(host.address(), Collections.emptySortedSet()));
        }
    }

    LoadSimulation(List<PlacementHost> hosts, LoadBalancingSettings settings, long seed) {
        this.hosts = hosts;
        this.random = new Random(seed);
        this.balancer = new LoadBalancer(settings, 0);
    }

    /** Adds a type whose shards are all allocated. */
    SimulatedType addType(String name) {
        return addType(name, hosts);
    }

    SimulatedType addType(String name, List<PlacementHost> typeHosts) {
        SimulatedType type = new SimulatedType(typeHosts);
        type.cluster.preallocateAll();
        types.put(name, type);
        return type;
    }

    void run(Duration duration) {
        for (long step = 0; step < duration.dividedBy(RebalancerSimulation.STEP); step++) {
            nowNanos += RebalancerSimulation.STEP.toNanos();
            SortedMap<String, ShardLayout> layouts = new TreeMap<>();
            types.forEach((name, type) -> {
                stepType(name, type);
                layouts.put(name, type.cluster.layout());
            });
            balancer.tick(layouts, nowNanos).forEach(this::apply);
        }
    }

    private void stepType(String name, SimulatedType type) {
        for (PlacementHost host : type.hosts) {
            LoadReport report = report(type, host);
            type.cluster.rebalancer.onReport(host.address(), report);
            balancer.onReport(name, host.address(), report, nowNanos);
        }
        int movesBefore = type.cluster.moves.size();
        type.cluster.step();
        if (type.cluster.moves.size() > movesBefore) {
            balancer.rest(nowNanos);
        }
    }

    private void apply(LoadBalancer.Output output) {
        if (output instanceof LoadBalancer.Move move) {
            moves.add(move);
            types.values().forEach(type -> type.cluster.rebalancer.yieldToLoad());
            RebalancerSimulation cluster = types.get(move.type()).cluster;
            assertThat(cluster.hosted.get(move.from())).contains(move.shard());
            cluster.rebalancer.startMove(move, nowNanos);
        } else {
            hotKeys.add((LoadBalancer.HotKey) output);
        }
    }

    private LoadReport report(SimulatedType type, PlacementHost host) {
        List<LoadReport.ShardRate> rates = new ArrayList<>();
        int busiest = -1;
        for (ShardId shard : type.shardsOn(host)) {
            int number = shard.number();
            if (type.rates[number] > 0) {
                rates.add(new LoadReport.ShardRate(shard, sample(type.rates[number])));
                busiest = busiest < 0 || type.topRates[number] > type.topRates[busiest] ? number : busiest;
            }
        }
        if (busiest < 0) {
            return new LoadReport(rates, null);
        }
        int percent = (int) (100 * type.topRates[busiest] / type.rates[busiest]);
        return new LoadReport(rates, new LoadReport.BusiestEntity("top-" + busiest, new ShardId(busiest), percent));
    }

    /** Draws the number of samples from a Poisson distribution, or from its normal approximation if there are many. */
    private double sample(double rate) {
        double ratePerSample = 16.0 / RebalancerSimulation.STEP.toSeconds();
        double mean = rate / ratePerSample;
        if (mean > 20) {
            return Math.max(0, mean + Math.sqrt(mean) * random.nextGaussian()) * ratePerSample;
        }
        double limit = Math.exp(-mean);
        int samples = 0;
        for (double product = random.nextDouble(); product > limit; product *= random.nextDouble()) {
            samples++;
        }
        return samples * ratePerSample;
    }

    double loadOf(PlacementHost host) {
        double load = 0;
        for (Map.Entry<String, SimulatedType> type : types.entrySet()) {
            for (ShardId shard : type.getValue().shardsOn(host)) {
                load += type.getValue().rates[shard.number()];
            }
        }
        return load;
    }

    /** Returns the number of hand-offs for any reason. */
    int handOffCount() {
        return types.values().stream()
                .mapToInt(type -> type.cluster.moves.size())
                .sum();
    }
}
