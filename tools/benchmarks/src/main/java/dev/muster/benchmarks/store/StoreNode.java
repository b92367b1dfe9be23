package dev.muster.benchmarks.store;

import dev.muster.benchmarks.process.ChildCommandServer;
import dev.muster.benchmarks.process.NamedValues;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import java.time.Duration;

/** The child JVM of the {@code store} case: a single-node cluster that may share its journal with other JVMs. */
public final class StoreNode {
    private static final int EVENTS_PER_WRITE = 1000;
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(60);

    private StoreNode() {}

    /** Runs in the child JVM and serves commands from the parent process. */
    public static void main(String[] arguments) {
        ChildCommandServer.serve(() -> commands(NamedValues.parse(arguments[0])));
    }

    private static ChildCommandServer commands(NamedValues params) {
        EntitySettings settings = EntitySettings.defaults().withAskTimeout(ASK_TIMEOUT);
        if (params.getString("use").equals("recover")) {
            settings = settings.withSnapshotEvery(1_000_000).withPassivateAfter(Duration.ofMillis(500));
        }
        Node node = BenchStore.configure(Node.named("bench"), params)
                .entity(AccountEntity.class, AccountEntity::new, settings)
                .start();
        return new ChildCommandServer()
                .on("write", request -> EventWriteLoad.run(node, request))
                .on(
                        "fill",
                        request -> persistEvents(
                                node.entity(AccountEntity.class, request.getString("id")), request.getInt("events")))
                .on(
                        "recover",
                        request -> timeRecovery(
                                node.entity(AccountEntity.class, request.getString("id")), request.getString("id")));
    }

    private static NamedValues persistEvents(EntityRef<AccountEntity> account, int events) {
        for (int remaining = events; remaining > 0; remaining -= EVENTS_PER_WRITE) {
            account.await(new AccountEntity.PayMany(Math.min(remaining, EVENTS_PER_WRITE)));
        }
        return NamedValues.empty();
    }

    /** Waits until the account is passivated, then times a request that recovers it. */
    private static NamedValues timeRecovery(EntityRef<AccountEntity> account, String id) throws InterruptedException {
        while (!AccountEntity.PASSIVATED_IDS.contains(id)) {
            Thread.sleep(50);
        }
        long startNanos = System.nanoTime();
        long balance = account.await(new AccountEntity.Balance());
        return NamedValues.empty()
                .with("millis", (System.nanoTime() - startNanos) / 1e6)
                .with("balance", balance);
    }
}
