package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Accounts pay each other directly and through reminders while handlers throw, writes are rejected, and accounts are
 * passivated, snapshotted and erased. Thread scheduling varies between runs, so the seed fixes only the requests.
 */
@Tag("extended")
class MixedFeaturesTest {
    private static final int ACCOUNTS = 12;
    private static final int REQUESTS = Integer.getInteger("requests", 600);
    private static final AtomicBoolean IS_FAULTY = new AtomicBoolean();
    private static final AtomicLong DEPOSITED = new AtomicLong();
    private static final AtomicLong WITHDRAWN = new AtomicLong();
    private static final AtomicInteger ERASURES = new AtomicInteger();

    static final class Account extends EventSourcedEntity<Account, Long, Account.Moved> {
        record Moved(long cents, String note) {}

        record Deposit(long cents) implements Request<Account, Void> {}

        record Pay(String to, long cents) implements Request<Account, Void> {}

        record PayLater(Pay pay) implements Request<Account, Void> {}

        record Credit(String from, long cents) implements Request<Account, Void> {}

        record Receipt() implements Request<Account, Void> {}

        /** Withdraws the balance and erases the account. */
        record Close() implements Request<Account, Void> {}

        record Balance() implements Request<Account, Long> {}

        Account() {
            super(0L);
            on(
                    Deposit.class,
                    deposit -> move(deposit.cents())
                            .thenRun(state -> DEPOSITED.addAndGet(deposit.cents()))
                            .thenDone());
            on(
                    Pay.class,
                    pay -> move(-pay.cents())
                            .thenSend(entity(Account.class, pay.to()), new Credit(id(), pay.cents()))
                            .thenDone());
            on(
                    PayLater.class,
                    later -> move(0).remind(later.pay().to(), Duration.ofMillis(20), later.pay())
                            .thenDone());
            on(
                    Credit.class,
                    credit -> move(credit.cents())
                            .thenSend(entity(Account.class, credit.from()), new Receipt())
                            .thenDone());
            on(Receipt.class, receipt -> move(0).thenDone());
            onReply(Credit.class, (credit, none) -> move(0).thenDone());
            on(
                    Close.class,
                    close -> forget().thenRun(balance -> {
                                WITHDRAWN.addAndGet(balance);
                                ERASURES.incrementAndGet();
                            })
                            .thenDone());
            on(Balance.class, balance -> reply(state()));
        }

        private Persisted<Long> move(long cents) {
            int fate = IS_FAULTY.get() ? ThreadLocalRandom.current().nextInt(100) : -1;
            if (fate == 0) {
                throw new IllegalStateException("an injected failure");
            }
            return persist(new Moved(cents, fate == 1 ? FencingJournal.REFUSED_TEXT : ""));
        }

        @Override
        protected Long apply(Long balance, Moved moved) {
            return balance + moved.cents();
        }
    }

    @Test
    void money_is_conserved_and_every_message_is_answered(@TempDir Path snapshots) {
        long seed = Long.getLong("seed", 1);
        EntitySettings settings = TestNode.PATIENT
                .withPassivateAfter(Duration.ofMillis(30))
                .withCapacity(ACCOUNTS / 2)
                .withSnapshotEvery(20);
        ActorTestKit kit = TestNode.start(snapshots, Map.of());
        try {
            Sharding sharding = Sharding.start(
                    kit.system(),
                    List.of(new EntityType<>(Account.class, Account::new, settings)),
                    ShardingSettings.defaults().withShards(4));
            IS_FAULTY.set(true);
            runRequests(sharding, new Random(seed));
            IS_FAULTY.set(false);

            ProgrammableNode.patiently().ignoreExceptions().untilAsserted(() -> {
                assertThat(sharding.unanswered(Account.class))
                        .as("seed %d", seed)
                        .isEmpty();
                assertThat(total(sharding)).as("seed %d", seed).isEqualTo(DEPOSITED.get() - WITHDRAWN.get());
            });
            assertThat(ERASURES).as("erasures").hasPositiveValue();
            assertThat(sharding.counters().failures() + sharding.counters().failedWrites())
                    .as("faults")
                    .isPositive();
        } finally {
            kit.shutdownTestKit();
        }
    }

    /** Sends random requests and asserts that each completes, with a reply or a failure. */
    private static void runRequests(Sharding sharding, Random random) {
        Semaphore window = new Semaphore(8);
        List<CompletableFuture<Void>> replies = new ArrayList<>();
        for (int index = 0; index < REQUESTS; index++) {
            EntityRef<Account> account = sharding.entity(Account.class, "a" + random.nextInt(ACCOUNTS));
            Account.Pay pay = new Account.Pay("a" + random.nextInt(ACCOUNTS), 1 + random.nextInt(1000));
            window.acquireUninterruptibly();
            CompletionStage<Void> reply = switch (random.nextInt(20)) {
                case 0 -> account.ask(new Account.Close(), Duration.ofSeconds(3));
                case 1, 2, 3 -> account.ask(new Account.Deposit(pay.cents()));
                case 4, 5, 6 -> account.ask(new Account.PayLater(pay));
                case 7, 8, 9 -> account.once("key-" + index).ask(pay);
                default -> account.ask(pay);
            };
            replies.add(reply.<Void>handle((none, failure) -> {
                        window.release();
                        return null;
                    })
                    .toCompletableFuture());
        }
        assertThat(CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new)))
                .succeedsWithin(Duration.ofMinutes(2));
    }

    private static long total(Sharding sharding) {
        return IntStream.range(0, ACCOUNTS)
                .mapToLong(index -> sharding.entity(Account.class, "a" + index).await(new Account.Balance()))
                .sum();
    }
}
