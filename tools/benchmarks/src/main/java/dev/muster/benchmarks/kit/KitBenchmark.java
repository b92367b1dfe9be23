package dev.muster.benchmarks.kit;

import dev.muster.benchmarks.measure.BenchOptions;
import dev.muster.benchmarks.measure.BenchOptions.Defaults;
import dev.muster.benchmarks.measure.ResultSheet;
import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.InjectedFault;
import dev.muster.sharding.Request;
import dev.muster.sharding.Workflow;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.Map;

/**
 * The {@code kit} case. Explores a transfer between two accounts under all kinds of faults, with one virtual day per
 * seed. The first exploration is reported separately, because a test usually runs in a JVM that has not warmed up.
 * Then measures what one increment of a replicated counter adds to the CPU time of the next virtual hour.
 */
public final class KitBenchmark {
    private KitBenchmark() {}

    /** An account whose state is its balance in cents. */
    public static final class Account extends EventSourcedEntity<Account, Long, Account.Changed> {
        /** Adds to the balance, or subtracts if the amount is negative. */
        public record Add(long cents) implements Request<Account, Long> {}

        /** Requests the balance. */
        public record GetBalance() implements Request<Account, Long> {}

        /** The balance has changed by this amount. */
        public record Changed(long cents) {}

        Account() {
            super(0L);
            on(Add.class, add -> persist(new Changed(add.cents())).thenReply(balance -> balance));
            on(GetBalance.class, get -> reply(state()));
        }

        @Override
        protected Long apply(Long balance, Changed event) {
            return balance + event.cents();
        }
    }

    /** Moves money between two accounts. */
    public static final class Transfer extends Workflow<Transfer, Transfer.Plan> {
        /** The accounts and the amount. */
        public record Plan(String from, String to, long cents) {}

        Transfer() {
            step("withdraw", plan -> ask(Account.class, plan.from(), new Account.Add(-plan.cents())))
                    .undo(plan -> ask(Account.class, plan.from(), new Account.Add(plan.cents())));
            step("deposit", plan -> ask(Account.class, plan.to(), new Account.Add(plan.cents())));
        }
    }

    /** Explores the same seeds once in the cold JVM, and then once per round. */
    public static void run(BenchOptions options, ResultSheet sheet) {
        int seeds = options.intValue("seeds", new Defaults("1000", "50"), 1_000_000);
        int rounds = options.intValue("rounds", new Defaults("5", "1"), 1000);
        for (int round = 0; round <= rounds; round++) {
            String cell = seeds + " seeds, " + (round == 0 ? "cold JVM" : "warm JVM");
            sheet.reportProgress(cell);
            long startNanos = System.nanoTime();
            Map<InjectedFault, Long> faults = explore(seeds);
            double seconds = (double) (System.nanoTime() - startNanos) / 1e9;
            long faultCount =
                    faults.values().stream().mapToLong(Long::longValue).sum();
            sheet.add(cell, "seeds per second", "muster", seeds / seconds);
            sheet.add(cell, "faults per seed", "muster", (double) faultCount / seeds);
        }
        for (int round = 0; round <= rounds; round++) {
            for (CounterUse use : CounterUse.values()) {
                double millis = measureHourMillis(Math.max(1, seeds / 5), use);
                if (round > 0) {
                    String cell = "an hour with 60 requests, " + use.label;
                    sheet.reportProgress(cell);
                    sheet.add(cell, "CPU ms", "muster", millis);
                }
            }
        }
    }

    private enum CounterUse {
        NONE("no replicated data"),
        FIRST("first increment"),
        LATER("later increment");

        final String label;

        CounterUse(String label) {
            this.label = label;
        }
    }

    /** The first increment of a run also pays for the replicas, which start and join on their first use. */
    private static double measureHourMillis(int seeds, CounterUse use) {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long cpuNanos = 0;
        for (int seed = 0; seed < seeds; seed++) {
            try (ApplicationKit app = ApplicationKit.of(node(), seed)) {
                if (use == CounterUse.LATER) {
                    app.replicated().counters().get("visits").increment();
                }
                app.advance(Duration.ofMinutes(1));
                long startNanos = threads.getCurrentThreadCpuTime();
                if (use != CounterUse.NONE) {
                    app.replicated().counters().get("visits").increment();
                }
                for (int minute = 0; minute < 60; minute++) {
                    app.entity(Account.class, "a").await(new Account.Add(1));
                    app.advance(Duration.ofMinutes(1));
                }
                cpuNanos += threads.getCurrentThreadCpuTime() - startNanos;
            }
        }
        return (double) cpuNanos / 1e6 / seeds;
    }

    private static Map<InjectedFault, Long> explore(int seeds) {
        try {
            return ApplicationKit.explore(seeds, KitBenchmark::node, KitBenchmark::transfer);
        } catch (AssertionError failed) {
            throw new IllegalStateException(failed.getMessage(), failed);
        }
    }

    private static Node.Builder node() {
        return Node.named("bank").entity(Account.class, Account::new).entity(Transfer.class, Transfer::new);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // settle() waits for the reply.
    private static void transfer(ApplicationKit app) {
        app.entity(Account.class, "a").await(new Account.Add(1000));
        app.injectFaults();
        app.entity(Transfer.class, "1").once("start").ask(Transfer.start(new Transfer.Plan("a", "b", 300)));
        app.advance(Duration.ofDays(1));
        app.settle();
        long total = balance(app, "a") + balance(app, "b");
        if (total != 1000) {
            throw new AssertionError("the accounts hold " + total + " cents instead of 1000");
        }
    }

    private static long balance(ApplicationKit app, String id) {
        return app.entity(Account.class, id).await(new Account.GetBalance());
    }
}
