package dev.muster.benchmarks.views;

import dev.muster.benchmarks.load.FixedRateLoad;
import dev.muster.benchmarks.postgresql.ClosedLoopWrites;
import dev.muster.benchmarks.postgresql.WriteSubject.Writer;
import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.HostMachine;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.benchmarks.store.AccountEntity;
import dev.muster.benchmarks.store.BenchStore;
import dev.muster.benchmarks.views.Lot.Listing;
import dev.muster.persistence.postgresql.PostgresqlStore;
import dev.muster.persistence.sqlite.SqliteStore;
import dev.muster.persistence.store.DatabaseStore;
import dev.muster.runtime.Node;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewRow;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The child JVM of the {@code views} case. It runs one node, on one store, for one mode. */
public final class ViewNode {
    static final int IN_FLIGHT = 200;

    private static final int REQUESTS_PER_SECOND = 100;
    private static final int CHECKED_PAGES = 20;

    private final Random random = new Random(1);
    private NamedValues store = NamedValues.empty();
    private @Nullable Node node;
    private @Nullable TypedTable typedTable;
    private int lots;
    private int round;

    private ViewNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> {
            ViewNode child = new ViewNode();
            return new ChildCommandServer()
                    .on("start", child::start)
                    .on("fill", child::fill)
                    .on("pages", child::readPages)
                    .on("lag", child::measureLag)
                    .on("writes", child::writeAccounts)
                    .on("requests", child::requestDuringBuilds)
                    .on("build", request -> child.build());
        });
    }

    private NamedValues start(NamedValues request) throws InterruptedException {
        store = request;
        lots = request.getInt("lots");
        boolean hasView = Boolean.parseBoolean(request.getString("hasView"));
        node = (hasView ? Lots.node(store).view(Lots.VIEW) : Lots.node(store)).start();
        Lots.create(node(), lots);
        if (hasView) {
            Lots.awaitRows(node(), Lots.VIEW, lots);
        }
        return NamedValues.empty();
    }

    private NamedValues fill(NamedValues request) throws SQLException, InterruptedException {
        int sellers = Math.max(1, request.getInt("rows") / Lots.PER_SELLER);
        lots = sellers * Lots.PER_SELLER;
        boolean isSqlite = store.getString("store").equals("sqlite");
        DatabaseStore opened = isSqlite ? SqliteStore.of(node().system()) : PostgresqlStore.of(node().system());
        RowCopies.fill(opened.viewStore().orElseThrow(), sellers);
        String location = BenchStore.location(store);
        TypedTable table =
                new TypedTable(isSqlite ? "jdbc:sqlite:" + Path.of(location, "typed.db") : location, sellers);
        typedTable = table;
        Lots.awaitRows(node(), Lots.VIEW, lots);
        for (int i = 0; i < CHECKED_PAGES; i++) {
            String seller = randomSeller();
            if (!pageOfView(seller, Lots.PER_SELLER).equals(table.page(seller, Lots.PER_SELLER))) {
                throw new IllegalStateException("The view and the typed table have different rows for " + seller);
            }
        }
        return NamedValues.empty();
    }

    /** Reads the first page of one random seller after another. */
    private NamedValues readPages(NamedValues request) throws SQLException {
        TypedTable table = Objects.requireNonNull(typedTable, "fill must come first");
        String subject = request.getString("subject");
        int size = request.getInt("size");
        long cpuBefore = HostMachine.processCpuNanos();
        long startNanos = System.nanoTime();
        long endNanos =
                startNanos + Duration.ofSeconds(request.getInt("seconds")).toNanos();
        int pages = 0;
        do {
            List<ViewRow<Listing>> rows = switch (subject) {
                case "view" -> pageOfView(randomSeller(), size);
                case "sql" -> table.page(randomSeller(), size);
                default -> table.pageAsync(randomSeller(), size).join();
            };
            if (rows.size() != size) {
                throw new IllegalStateException("A page had " + rows.size() + " rows instead of " + size);
            }
            pages++;
        } while (System.nanoTime() - endNanos < 0);
        return NamedValues.empty()
                .with("micros", (System.nanoTime() - startNanos) / 1e3 / pages)
                .with("cpu", (HostMachine.processCpuNanos() - cpuBefore) / 1e3 / pages);
    }

    private NamedValues measureLag(NamedValues request) throws InterruptedException, ExecutionException {
        return new RowDelays(node(), (long) ++round * lots, lots).measure(request.getInt("rate"));
    }

    private NamedValues writeAccounts(NamedValues request) {
        List<Writer> writers = IntStream.range(0, IN_FLIGHT)
                .mapToObj(index -> node().entity(AccountEntity.class, "account-" + index))
                .<Writer>map(
                        account -> () -> account.ask(new AccountEntity.Pay(1)).toCompletableFuture())
                .toList();
        return ClosedLoopWrites.run(writers, Duration.ofSeconds(request.getInt("seconds")));
    }

    /** Restarts the node with a new version of the view. The clock starts when the first row is computed. */
    private NamedValues build() throws InterruptedException {
        CompletableFuture<Long> startNanos = new CompletableFuture<>();
        View<Listing> view =
                Lots.view("lots", () -> startNanos.complete(System.nanoTime())).version(++round);
        node().close();
        node = Lots.node(store).view(view).start();
        Lots.awaitReady(node(), view);
        double seconds = (System.nanoTime() - startNanos.join()) / 1e9;
        long rows = node().view(view).count().toCompletableFuture().join();
        if (rows != lots) {
            throw new IllegalStateException("The build of " + lots + " entities produced " + rows + " rows");
        }
        return NamedValues.empty().with("rate", lots / seconds);
    }

    /** Restarts the node with new views, and meanwhile activates and writes entities of another type. */
    private NamedValues requestDuringBuilds(NamedValues request) throws InterruptedException {
        LongAdder rows = new LongAdder();
        Node.Builder builder = Lots.node(store);
        round++;
        for (int number = 0; number < request.getInt("builds"); number++) {
            builder.view(Lots.view("lots-" + number, rows::increment).version(round));
        }
        node().close();
        node = builder.start();
        LongFunction<CompletionStage<?>> write =
                number -> node().entity(AccountEntity.class, "account-" + random.nextInt(lots))
                        .ask(new AccountEntity.Pay(1));
        new FixedRateLoad(write).run(REQUESTS_PER_SECOND, Duration.ofSeconds(2));
        rows.reset();
        int seconds = request.getInt("seconds");
        NamedValues result = new FixedRateLoad(write).run(REQUESTS_PER_SECOND, Duration.ofSeconds(seconds));
        if (result.getInt("failed") > 0) {
            throw new IllegalStateException(result.getInt("failed") + " requests failed");
        }
        return result.with("rows", rows.doubleValue() / seconds);
    }

    private List<ViewRow<Listing>> pageOfView(String seller, int size) {
        return node().view(Lots.VIEW)
                .where(Listing::seller)
                .is(seller)
                .ascending(Listing::ends)
                .page(size)
                .toCompletableFuture()
                .join()
                .rows();
    }

    private String randomSeller() {
        return Lots.seller(random.nextInt(lots / Lots.PER_SELLER));
    }

    private Node node() {
        return Objects.requireNonNull(node, "start must be the first command");
    }
}
