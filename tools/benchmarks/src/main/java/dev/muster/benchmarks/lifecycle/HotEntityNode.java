package dev.muster.benchmarks.lifecycle;

import dev.muster.benchmarks.load.BenchNodeConfig;
import dev.muster.benchmarks.postgresql.ClosedLoopWrites;
import dev.muster.benchmarks.postgresql.WriteSubject.Writer;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.sharding.EntitySettings;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The child JVM of the {@code hot-entity} case, which hosts the entities of one subject and writes to them. */
public final class HotEntityNode {
    static final int IN_FLIGHT = 200;

    private static final int MAX_FIRST_REQUESTS = 12;

    private final AtomicLong lastKey = new AtomicLong();
    private final NamedValues params;
    private @Nullable Wallets wallets;
    private int round;

    private HotEntityNode(NamedValues params) {
        this.params = params;
    }

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            HotEntityNode node = new HotEntityNode(NamedValues.parse(arguments[0]));
            return new ChildCommandServer().on("start", node::start).on("write", node::write);
        });
    }

    private NamedValues start(NamedValues store)
            throws IOException, SQLException, InterruptedException, ExecutionException {
        BenchNodeConfig nodeConfig = BenchNodeConfig.fromParams(params);
        Wallets.Counts counts = new Wallets.Counts(new AtomicLong(), new AtomicLong());
        wallets = switch (params.getString("subject")) {
            case "pekko" -> new PekkoWallets(nodeConfig, PekkoPlugins.prepare(store), counts, IN_FLIGHT);
            case "grouped" ->
                new MusterWallets(
                        nodeConfig, store, counts, EntitySettings.defaults().withGroupCommit());
            default -> new MusterWallets(nodeConfig, store, counts, EntitySettings.defaults());
        };
        awaitFirstReply(wallets);
        return NamedValues.empty();
    }

    /** Pekko's Cassandra plugin creates its tables during the first recovery, which drops the request if it times out. */
    private static void awaitFirstReply(Wallets wallets) throws InterruptedException, ExecutionException {
        for (int attempt = 0; attempt < MAX_FIRST_REQUESTS; attempt++) {
            try {
                wallets.readBalance("first").get(5, TimeUnit.SECONDS);
                return;
            } catch (TimeoutException expected) {
                // The next request starts another recovery.
            }
        }
        throw new IllegalStateException("No entity replied to " + MAX_FIRST_REQUESTS + " requests");
    }

    /** Runs one round on new entities, and checks that their balances add up to the acknowledged writes. */
    private NamedValues write(NamedValues request) {
        Wallets subject = Objects.requireNonNull(wallets, "start must be the first command");
        round++;
        List<String> ids = IntStream.range(0, params.getString("subject").equals("spread") ? IN_FLIGHT : 1)
                .mapToObj(index -> round + "-" + index)
                .toList();
        // This activates the entities before the clock starts.
        long before = sumBalances(subject, ids);
        boolean hasKeys = request.getString("mode").equals("once");
        NamedValues result = ClosedLoopWrites.run(
                IntStream.range(0, IN_FLIGHT)
                        .mapToObj(index -> writer(subject, ids.get(index % ids.size()), hasKeys))
                        .toList(),
                Duration.ofSeconds(request.getInt("seconds")));
        long stored = sumBalances(subject, ids) - before;
        if (stored != result.getInt("events")) {
            throw new IllegalStateException(result.getInt("events") + " deposits added " + stored + " to the balances");
        }
        return result;
    }

    private Writer writer(Wallets subject, String id, boolean hasKeys) {
        return hasKeys
                ? () -> ((MusterWallets) subject).depositOnce(id, "key-" + lastKey.incrementAndGet())
                : () -> subject.deposit(id);
    }

    private static long sumBalances(Wallets subject, List<String> ids) {
        return ids.stream().map(subject::readBalance).toList().stream()
                .mapToLong(balance -> balance.join())
                .sum();
    }
}
