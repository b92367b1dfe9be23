package dev.muster.benchmarks.store;

import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Words;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntitySettings;
import java.nio.file.Path;
import java.time.Duration;

/** A cluster of one node, which may share its journal with others. */
public final class StoreNode {
    private static final int FILLED_AT_ONCE = 1000;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private StoreNode() {}

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Commands.serve(() -> commands(Words.parse(arguments[0])));
    }

    private static Commands commands(Words words) {
        EntitySettings settings = EntitySettings.defaults().withAskTimeout(PATIENCE);
        if (words.text("use").equals("recover")) {
            settings = settings.withSnapshotEvery(1_000_000).withPassivateAfter(Duration.ofMillis(500));
        }
        Node node = Node.named("bench")
                .data(Path.of(words.text("data")))
                .entity(Account.class, Account::new, settings)
                .start();
        return new Commands()
                .on("write", order -> Writing.run(node, order))
                .on("fill", order -> fill(node.entity(Account.class, order.text("id")), order.number("events")))
                .on("recover", order -> recover(node.entity(Account.class, order.text("id")), order.text("id")));
    }

    private static Words fill(EntityRef<Account> account, int events) {
        for (int left = events; left > 0; left -= FILLED_AT_ONCE) {
            account.await(new Account.PayMany(Math.min(left, FILLED_AT_ONCE)));
        }
        return Words.none();
    }

    /** How long the first answer takes once the account has left memory. */
    private static Words recover(EntityRef<Account> account, String id) throws InterruptedException {
        while (!Account.LEFT.contains(id)) {
            Thread.sleep(50);
        }
        long beginNanos = System.nanoTime();
        long balance = account.await(new Account.Balance());
        return Words.none()
                .with("millis", (System.nanoTime() - beginNanos) / 1e6)
                .with("balance", balance);
    }
}
