package dev.muster.benchmarks;

import dev.muster.benchmarks.activation.ActivationBenchmark;
import dev.muster.benchmarks.api.ApiBenchmark;
import dev.muster.benchmarks.balance.BalanceBenchmark;
import dev.muster.benchmarks.costs.CostBenchmark;
import dev.muster.benchmarks.crdt.CrdtBenchmark;
import dev.muster.benchmarks.delivery.DeliveryBenchmark;
import dev.muster.benchmarks.failover.FailoverBenchmark;
import dev.muster.benchmarks.handoff.HandOffBenchmark;
import dev.muster.benchmarks.handoff.LeaveCostBenchmark;
import dev.muster.benchmarks.hot.HotValueBenchmark;
import dev.muster.benchmarks.journal.CassandraJournalBenchmark;
import dev.muster.benchmarks.journal.HistoryReadBenchmark;
import dev.muster.benchmarks.journal.RequestCountBenchmark;
import dev.muster.benchmarks.kafka.KafkaBenchmark;
import dev.muster.benchmarks.kit.KitBenchmark;
import dev.muster.benchmarks.lifecycle.HotEntityBenchmark;
import dev.muster.benchmarks.lifecycle.KeyRetentionBenchmark;
import dev.muster.benchmarks.lifecycle.LifecycleBenchmark;
import dev.muster.benchmarks.limits.RateLimitBenchmark;
import dev.muster.benchmarks.local.LocalMessagingBenchmark;
import dev.muster.benchmarks.locks.LockBenchmark;
import dev.muster.benchmarks.manynodes.ManyNodesBenchmark;
import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchRun;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.benchmarks.membership.IdleCostBenchmark;
import dev.muster.benchmarks.membership.IdleNodeBenchmark;
import dev.muster.benchmarks.memory.MemoryBenchmark;
import dev.muster.benchmarks.micro.JmhRunner;
import dev.muster.benchmarks.observation.ObservationBenchmark;
import dev.muster.benchmarks.overload.OverloadBenchmark;
import dev.muster.benchmarks.pages.WebEndpointBenchmark;
import dev.muster.benchmarks.placement.PlacementBenchmark;
import dev.muster.benchmarks.postgresql.PageAccessBenchmark;
import dev.muster.benchmarks.postgresql.PostgresqlStoreBenchmark;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.HostNoiseMonitor;
import dev.muster.benchmarks.reminders.ReminderBenchmark;
import dev.muster.benchmarks.remote.RemoteMessagingBenchmark;
import dev.muster.benchmarks.report.ReportWriter;
import dev.muster.benchmarks.restart.RestartBenchmark;
import dev.muster.benchmarks.startup.StartupBenchmark;
import dev.muster.benchmarks.store.SqliteStoreBenchmark;
import dev.muster.benchmarks.views.ViewBenchmark;
import dev.muster.benchmarks.watch.WatchBenchmark;
import dev.muster.benchmarks.workflows.WorkflowBenchmark;
import dev.muster.benchmarks.workingset.WorkingSetBenchmark;
import dev.muster.postgresql.PostgresqlServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The entry point of {@code ./muster bench}. Runs one benchmark case by name ({@code ./muster bench local [--quick]}),
 * runs all cases, or generates the results page from saved runs.
 *
 * <p>The exit code is 2 for an invalid command line, and 1 if a round fails, in which case the results are not
 * reliable.
 */
public final class Bench {
    private static final Case POSTGRESQL = new Case(
            "postgresql",
            "event writes on PostgreSQL compared with one unfenced INSERT per commit",
            PostgresqlStoreBenchmark::run);
    private static final Case PG_PAGES = new Case(
            "pg-pages",
            "page accesses per operation on PostgreSQL, as tables grow and beside an old snapshot",
            PageAccessBenchmark::run);
    private static final Case WORKFLOWS =
            new Case("workflows", "workflows on PostgreSQL compared with DBOS and Temporal", WorkflowBenchmark::run);
    private static final List<Case> CASES = List.of(
            new Case("local", "messages to entities within one JVM", LocalMessagingBenchmark::run),
            new Case("remote", "messages to entities in another JVM", RemoteMessagingBenchmark::run),
            new Case("costs", "allocated bytes and CPU time of single requests and writes", CostBenchmark::run),
            new Case("activation", "entity activation rate and cold-start time", ActivationBenchmark::run),
            new Case(
                    "lifecycle",
                    "cost of creating, writing, passivating and recovering stored entities",
                    LifecycleBenchmark::run),
            new Case(
                    "hot-entity",
                    "writes to one entity, with and without group commit, compared with Pekko",
                    HotEntityBenchmark::run),
            new Case("keys", "keyed requests to a durable entity that remembers many keys", KeyRetentionBenchmark::run),
            new Case(
                    "overload", "useful replies at up to ten times the capacity, and recovery", OverloadBenchmark::run),
            new Case("handoff", "message loss and delay during planned shard hand-offs", HandOffBenchmark::run),
            new Case("leave", "CPU time of a leave with few and with many entity types", LeaveCostBenchmark::run),
            new Case("failover", "time until entities reply again after a node failure", FailoverBenchmark::run),
            new Case("restart", "request latency while nodes are killed, leave or start", RestartBenchmark::run),
            new Case("membership", "traffic and CPU time of an idle cluster member", IdleCostBenchmark::run),
            new Case(
                    "idle",
                    "CPU time and threads of a complete idle node, compared with Pekko",
                    IdleNodeBenchmark::run),
            new Case(
                    "many-nodes", "up to 100 nodes that form a cluster, idle, fail and scale", ManyNodesBenchmark::run),
            new Case(
                    "pages",
                    "CPU cost of the console, and /ready latency with half-sent requests",
                    WebEndpointBenchmark::run),
            new Case("balance", "evenness of shard placement, and the number of shards moved", BalanceBenchmark::run),
            new Case("memory", "heap usage of an idle entity and of a passivated id", MemoryBenchmark::run),
            new Case("working-set", "a node whose entities need ten times its heap", WorkingSetBenchmark::run),
            new Case("micro", "JMH benchmarks of single operations, such as a route lookup", JmhRunner::run),
            new Case("startup", "time from process launch to the first reply of an entity", StartupBenchmark::run),
            new Case("crdt", "replicated data, compared with Pekko Distributed Data", CrdtBenchmark::run),
            new Case(
                    "hot", "one contended value: a replicated counter compared with an entity", HotValueBenchmark::run),
            new Case(
                    "store",
                    "event writes and recovery on SQLite, followed by the postgresql case",
                    SqliteStoreBenchmark::run),
            POSTGRESQL,
            new Case("kafka", "a source and the sink, compared with Pekko's Kafka connector", KafkaBenchmark::run),
            PG_PAGES,
            WORKFLOWS,
            new Case(
                    "rate-limit",
                    "use of a rate limit, and the cost of a call as its queue grows",
                    RateLimitBenchmark::run),
            new Case("delivery", "cost of exactly-once transfers between entities", DeliveryBenchmark::run),
            new Case("reminders", "cost of many pending reminders, and of a restart with them", ReminderBenchmark::run),
            new Case("watch", "latency and fan-out of watches, event feeds and topics", WatchBenchmark::run),
            new Case(
                    "views", "pages compared with hand-written SQL, the delay of rows, and builds", ViewBenchmark::run),
            new Case("api", "the HTTP API compared with a hand-written Spring MVC controller", ApiBenchmark::run),
            new Case("kit", "seeds that ApplicationKit explores per second", KitBenchmark::run),
            new Case(
                    "placement",
                    "requests between related entities, with and without a placement key",
                    PlacementBenchmark::run),
            new Case("observation", "overhead of metrics and tracing per ask", ObservationBenchmark::run),
            new Case(
                    "locks",
                    "lock latency compared with etcd, and takeover after a holder is killed",
                    LockBenchmark::run),
            new Case(
                    "cassandra",
                    "event writes on Cassandra compared with Pekko's plugin, and the cost of fencing",
                    CassandraJournalBenchmark::run),
            new Case(
                    "history",
                    "how fast a reader catches up on a long history in Cassandra",
                    HistoryReadBenchmark::run),
            new Case(
                    "requests",
                    "requests to Cassandra per recovery, write and view update, by the length of the history",
                    RequestCountBenchmark::run));

    private Bench() {}

    @FunctionalInterface
    private interface Measurement {
        void run(BenchOptions options, ResultSheet sheet) throws IOException, InterruptedException;
    }

    private record Case(String name, String description, Measurement measurement) {}

    /** Runs the case or the command that the first argument names. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        System.setProperty("logback.configurationFile", "quiet.xml");
        List<String> args = List.of(arguments);
        String name = args.isEmpty() ? "" : args.get(0);
        List<Case> chosen = CASES.stream()
                .filter(candidate -> name.equals("all") || name.equals(candidate.name()))
                .toList();
        try {
            if (name.equals("report")) {
                BenchOptions options = BenchOptions.parse(args.subList(1, args.size()));
                ReportWriter.write(
                        resultsDirectory(options), Path.of(System.getProperty("muster.bench.page", "results.md")));
            } else if (chosen.isEmpty()) {
                System.err.print(usage());
                System.exit(args.isEmpty() ? 0 : 2);
            } else {
                BenchOptions options = BenchOptions.parse(args.subList(1, args.size()));
                System.exit(runCases(withPostgresqlIfApplicable(name, chosen, options), options) ? 0 : 1);
            }
        } catch (IllegalArgumentException invalid) {
            System.err.println("muster bench: " + invalid.getMessage());
            System.exit(2);
        }
    }

    /**
     * Adds the {@code postgresql} case to {@code store}, unless an option selects a part of the SQLite measurement.
     * On a machine without PostgreSQL, leaves the cases that need it out of {@code store} and {@code all}.
     */
    private static List<Case> withPostgresqlIfApplicable(String name, List<Case> chosen, BenchOptions options) {
        List<Case> cases = new ArrayList<>(chosen);
        if (name.equals("store")
                && Stream.of("subjects", "modes", "nodes", "events").noneMatch(options::has)) {
            cases.add(POSTGRESQL);
        }
        if (cases.size() > 1) {
            Optional<String> unavailable = PostgresqlServer.unavailableReason();
            if (unavailable.isPresent()) {
                for (Case skipped : List.of(POSTGRESQL, PG_PAGES, WORKFLOWS)) {
                    if (cases.remove(skipped)) {
                        System.err.println(
                                "muster bench: skipping the " + skipped.name() + " case: " + unavailable.get());
                    }
                }
            }
        }
        return cases;
    }

    /** Runs the cases in sequence, continuing after a failure, and returns whether all succeeded. */
    private static boolean runCases(List<Case> cases, BenchOptions options) throws IOException, InterruptedException {
        List<String> failed = new ArrayList<>();
        for (Case chosen : cases) {
            if (cases.size() > 1) {
                System.err.println(chosen.name());
            }
            if (!runCase(chosen, options)) {
                failed.add(chosen.name());
            }
        }
        if (cases.size() > 1) {
            System.err.println(
                    failed.isEmpty() ? "all cases ran" : "muster bench: failed cases: " + String.join(", ", failed));
        }
        return failed.isEmpty();
    }

    private static boolean runCase(Case benchCase, BenchOptions options) throws IOException, InterruptedException {
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        String command = (benchCase.name() + " " + options).trim();
        String commit = System.getProperty("muster.bench.commit", "");
        List<String> notes = commit.isEmpty() ? List.of() : List.of("commit " + commit);
        BenchRun metadata = new BenchRun(command, now.toString(), HostMachine.describe(), notes, List.of());
        Path file = resultsDirectory(options)
                .resolve(benchCase.name() + "-" + now.toString().replaceAll("[-:]", "") + ".json");
        try (ResultSheet sheet = new ResultSheet(metadata, file);
                HostNoiseMonitor monitor = HostNoiseMonitor.start()) {
            try {
                benchCase.measurement().run(options, sheet);
                return true;
            } catch (IllegalStateException failed) {
                String message = benchCase.name() + " failed, so its results are incomplete";
                sheet.addNote(message);
                System.err.println("muster bench: " + message + ": " + failed.getMessage());
                return false;
            } finally {
                monitor.report().lines().forEach(sheet::addNote);
                sheet.print(System.out);
            }
        }
    }

    private static Path resultsDirectory(BenchOptions options) {
        return options.resultsDirectory().orElse(Path.of(System.getProperty("muster.bench.results", "results")));
    }

    private static String usage() {
        StringBuilder usage = new StringBuilder("usage: muster bench CASE [--quick] [OPTIONS]\n\n");
        CASES.forEach(known -> usage.append(usageRow(known.name(), known.description())));
        return usage.append(usageRow("all", "runs every case; add --quick to check only that they work"))
                .append(usageRow("report", "writes the saved results to tools/benchmarks/results.md, with charts"))
                .append("\nThe options are in tools/benchmarks/README.md.\n")
                .toString();
    }

    private static String usageRow(String name, String description) {
        return String.format(Locale.ROOT, "  %-11s %s%n", name, description);
    }
}
