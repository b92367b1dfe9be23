package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.Crew;
import dev.muster.benchmarks.measure.Entrant;
import dev.muster.benchmarks.measure.Options;
import dev.muster.benchmarks.measure.Options.Defaults;
import dev.muster.benchmarks.measure.Percentile;
import dev.muster.benchmarks.measure.Sheet;
import dev.muster.benchmarks.measure.Turns;
import dev.muster.faults.nftables.NftablesNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One node of a cluster is killed, paused or cut off, and the entities that lived there are asked through another node until each
 * has answered from its new home. Then the node is replaced, and once it has its share of entities the next one is hit.
 */
public final class Failover {
    private final Sheet sheet;
    private final int shards;
    private final int rounds;
    private final List<Fault> faults;

    private Failover(Options options, Sheet sheet) {
        this.sheet = sheet;
        this.shards = options.number("shards", new Defaults("256", "32"), 4096);
        this.rounds = options.number("rounds", new Defaults("3", "1"), 1000);
        this.faults = new ArrayList<>(
                options.words("modes", new Defaults(String.join(",", Fault.labels()), "kill"), Fault.labels()).stream()
                        .map(Fault::labelled)
                        .toList());
    }

    /** Hits nodes of one cluster of each contender, in turn. */
    public static void run(Options options, Sheet sheet) throws IOException, InterruptedException {
        Failover failover = new Failover(options, sheet);
        Crew.describe(sheet);
        sheet.note("and here " + String.join(" ", Trial.FLAGS));
        sheet.note("tuned: the same with " + String.join(" ", Contender.TUNED.flags()));
        Optional<String> noCut = NftablesNetwork.unavailable();
        if (noCut.isPresent() && failover.faults.remove(Fault.CUT)) {
            sheet.note("nobody is cut off, because " + noCut.get());
        }
        List<Entrant> entrants =
                Entrant.of(options, new Defaults(String.join(",", Contender.labels()), "muster"), Contender.labels());
        sheet.columns(entrants.stream().map(Entrant::label).toList());
        int forks = options.number("forks", Defaults.always("1"), 100);
        for (int nodes : options.numbers("nodes", new Defaults("3,5", "3"), 9)) {
            for (int fork = 0; fork < forks; fork++) {
                for (Entrant entrant : Turns.order(entrants, fork)) {
                    failover.measure(entrant, nodes);
                }
            }
        }
    }

    private void measure(Entrant entrant, int nodes) throws IOException, InterruptedException {
        try (Trial trial = Trial.start(entrant, nodes, shards)) {
            for (int round = 1; round <= rounds; round++) {
                for (Fault fault : faults) {
                    sheet.progress(nodes + " nodes, " + entrant.label() + ", " + fault.label() + " " + round);
                    String cell = nodes + " nodes " + fault.label();
                    trial.restore();
                    trial.hit(fault).forEach((phase, seconds) -> add(cell, phase, entrant, seconds));
                }
            }
        }
    }

    private void add(String cell, String phase, Entrant entrant, double[] seconds) {
        sheet.add(cell, phase + " p50 s", entrant.label(), Percentile.of(seconds, 0.5));
        sheet.add(cell, phase + " p99 s", entrant.label(), Percentile.of(seconds, 0.99));
    }
}
