package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.muster.cassandra.CassandraServer;
import dev.muster.cassandra.SharedCassandraServer;
import dev.muster.entities.journal.SystemStore;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntitySettings;
import dev.muster.sharding.Request;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker redelivers more payments than a durable entity keeps with its state, on each real store. */
@Tag("real-time")
@Tag("extended")
class RedeliveredKeysTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int PAYMENTS = 900;

    static final class Account extends DurableEntity<Account, Long> {
        record Deposit() implements Request<Account, Long> {}

        record Close() implements Request<Account, Void> {}

        Account() {
            super(0L);
            on(Deposit.class, deposit -> save(state() + 1).thenReply(count -> count));
            on(Close.class, close -> forget().thenDone());
        }
    }

    @Test
    void each_payment_counts_once_on_sqlite(@TempDir Path data) {
        requireCountedOnce(Node.named("bank").data(data));
    }

    @Test
    void each_payment_counts_once_on_postgresql() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        requireCountedOnce(
                Node.named("bank").postgresql(PostgresqlServer.shared().createDatabase()));
    }

    @Test
    @Tag("slow")
    void each_payment_counts_once_on_cassandra() throws Exception {
        CassandraServer.findJavaIncompatibility().ifPresent(Assumptions::abort);
        requireCountedOnce(Node.named("bank")
                .cassandra(
                        CassandraServer.DATACENTER,
                        SharedCassandraServer.findOrStart().address())
                .settings(Map.of(
                        "muster.persistence.cassandra.keyspace",
                        "keys_" + System.currentTimeMillis(),
                        "muster.persistence.cassandra.schema",
                        "created")));
    }

    private static void requireCountedOnce(Node.Builder store) {
        Node.Builder bank = store.shards(4)
                .entity(Account.class, Account::new, EntitySettings.defaults().withGroupCommit());
        List<Long> firstReplies;
        try (Node node = bank.start()) {
            firstReplies = deliverAll(node);
            assertThat(firstReplies)
                    .containsExactlyInAnyOrderElementsOf(
                            LongStream.rangeClosed(1, PAYMENTS).boxed().toList());
        }

        try (Node node = bank.start()) {
            assertThat(deliverAll(node)).isEqualTo(firstReplies);
            assertThat(hasArchive(node)).isTrue();

            node.entity(Account.class, "a").await(new Account.Close());

            await().atMost(PATIENCE).until(() -> !hasArchive(node));
        }
    }

    private static List<Long> deliverAll(Node node) {
        List<CompletableFuture<Long>> replies = IntStream.range(0, PAYMENTS)
                .mapToObj(number -> node.entity(Account.class, "a")
                        .once("payment-" + number)
                        .ask(new Account.Deposit(), PATIENCE)
                        .toCompletableFuture())
                .toList();
        return replies.stream().map(CompletableFuture::join).toList();
    }

    private static boolean hasArchive(Node node) {
        return SystemStore.of(node.system())
                .loadSnapshot("Account#keys|a")
                .join()
                .isPresent();
    }
}
