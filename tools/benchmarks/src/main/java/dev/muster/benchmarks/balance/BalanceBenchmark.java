package dev.muster.benchmarks.balance;

import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.sharding.cluster.placement.HomePlacement;
import dev.muster.sharding.cluster.placement.PlacementHost;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The {@code balance} case. Simulated clusters grow one node at a time and then shrink again. After each change it
 * records the shard count of the fullest node relative to the mean, and the number of moved shards relative to the
 * minimum necessary. No real node is started.
 */
public final class BalanceBenchmark {
    private static final int CLUSTERS = 40;
    private static final List<String> SUBJECTS = List.of("muster", "least-shard", "ring-10");
    private static final List<Integer> REPORTED_SIZES = List.of(3, 5, 10, 20, 50);
    private static final int TIMED_RUNS = 10;
    /** The first computations are discarded because they are slower than all later ones. */
    private static final int WARM_UPS = 3;

    private final ResultSheet sheet;
    private final int shards;
    private final int minNodes;
    private final int maxNodes;

    private BalanceBenchmark(ResultSheet sheet, int shards, int minNodes, int maxNodes) {
        this.sheet = sheet;
        this.shards = shards;
        this.minNodes = minNodes;
        this.maxNodes = maxNodes;
    }

    public static void run(BenchOptions options, ResultSheet sheet) {
        sheet.setColumnOrder(SUBJECTS);
        List<String> modes = options.choices("modes", Defaults.always("placement"), List.of("placement", "table"));
        if (modes.contains("placement")) {
            comparePlacements(options, sheet);
        }
        if (modes.contains("table")) {
            timePlacementComputation(options, sheet);
        }
    }

    /**
     * Times the computation of the placement table, which Muster's coordinator repeats after every membership change.
     */
    private static void timePlacementComputation(BenchOptions options, ResultSheet sheet) {
        int shards = options.intValue("shards", Defaults.always("256"), 4096);
        for (int nodes : options.intValues("nodes", new Defaults("50,200", "10"), 1000)) {
            List<PlacementHost> hosts = SyntheticAddresses.generate(0, nodes).stream()
                    .map(PlacementHost::at)
                    .toList();
            for (int iteration = -WARM_UPS; iteration < TIMED_RUNS; iteration++) {
                long startNanos = System.nanoTime();
                int placed = HomePlacement.of(hosts, shards).shardCount();
                double millis = (System.nanoTime() - startNanos) / 1e6;
                if (iteration >= 0) {
                    sheet.add(placed + " shards, " + nodes + " nodes", "table ms", "muster", millis);
                }
            }
        }
    }

    /** Measures all placement strategies on the same clusters. */
    private static void comparePlacements(BenchOptions options, ResultSheet sheet) {
        int clusters = options.intValue("rounds", new Defaults(Integer.toString(CLUSTERS), "4"), 1000);
        List<Integer> nodes = options.intValues("nodes", new Defaults("3,50", "3,10"), 200);
        int shards = options.intValue("shards", Defaults.always("256"), 4096);
        sheet.addNote(shards + " shards, clusters of " + nodes + " nodes");
        BalanceBenchmark benchmark = new BalanceBenchmark(sheet, shards, nodes.get(0), nodes.get(nodes.size() - 1));
        try (LeastShardPlacementModel leastShard = new LeastShardPlacementModel(shards)) {
            for (int cluster = 0; cluster < clusters; cluster++) {
                benchmark.growAndShrink(new MusterPlacementModel(shards), "muster", cluster);
                benchmark.growAndShrink(leastShard, "least-shard", cluster);
                benchmark.growAndShrink(new RingPlacementModel(shards), "ring-10", cluster);
            }
        }
    }

    private void growAndShrink(PlacementModel model, String subject, int cluster) {
        List<String> addresses = SyntheticAddresses.generate(cluster, maxNodes);
        SplittableRandom random = new SplittableRandom(cluster);
        List<String> nodes = new ArrayList<>(addresses.subList(0, minNodes));
        model.initialize(nodes);
        List<String> owners = model.shardOwners();
        recordMaxLoad(subject, owners, nodes.size());
        while (nodes.size() < maxNodes) {
            String joiningNode = addresses.get(nodes.size());
            nodes.add(joiningNode);
            model.addNode(joiningNode);
            List<String> next = model.shardOwners();
            recordMovedRatio(
                    "join", subject, nodes.size(), countMovedShards(owners, next) / ((double) shards / nodes.size()));
            owners = next;
            recordMaxLoad(subject, owners, nodes.size());
        }
        while (nodes.size() > minNodes) {
            String leavingNode = nodes.remove(random.nextInt(nodes.size()));
            long orphanedShards = owners.stream().filter(leavingNode::equals).count();
            model.removeNode(leavingNode);
            List<String> next = model.shardOwners();
            recordMovedRatio(
                    "leave",
                    subject,
                    nodes.size() + 1,
                    countMovedShards(owners, next) / (double) Math.max(1, orphanedShards));
            owners = next;
            recordMaxLoad(subject, owners, nodes.size());
        }
    }

    private void recordMaxLoad(String subject, List<String> owners, int nodes) {
        Map<String, Integer> loads = new HashMap<>();
        owners.forEach(owner -> loads.merge(owner, 1, Integer::sum));
        double fullest =
                loads.values().stream().mapToDouble(Integer::doubleValue).max().orElse(0);
        double mean = (double) shards / nodes;
        for (String cell : cellsForSize(nodes)) {
            sheet.add(cell, "fullest/mean", subject, fullest / mean);
            sheet.add(cell, "fullest/possible", subject, fullest / Math.ceil(mean));
        }
    }

    private void recordMovedRatio(String change, String subject, int nodes, double ratioToMinimum) {
        cellsForSize(nodes).forEach(cell -> sheet.add(cell, change + " moved/minimum", subject, ratioToMinimum));
    }

    private List<String> cellsForSize(int nodes) {
        String all = minNodes + " to " + maxNodes + " nodes";
        return REPORTED_SIZES.contains(nodes) ? List.of(all, nodes + " nodes") : List.of(all);
    }

    private static int countMovedShards(List<String> before, List<String> after) {
        int moved = 0;
        for (int shard = 0; shard < before.size(); shard++) {
            moved += before.get(shard).equals(after.get(shard)) ? 0 : 1;
        }
        return moved;
    }
}
