package dev.muster.sharding;

import static dev.muster.sharding.ProgrammableNode.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.muster.entities.entity.RequestRejector;
import dev.muster.entityapi.protocol.ProtocolRegistry;
import dev.muster.entityapi.protocol.ShardingStats;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.apache.pekko.cluster.typed.Leave;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** A node of an old release of an application and one of a new release serve the same entities. */
@SuppressWarnings("SameNameButDifferent") // Both releases use the same names.
@Tag("real-time")
@Tag("extended")
class TwoReleasesTest {
    private final List<ActorTestKit> kits = new ArrayList<>();
    private String budget = "auto";

    @TempDir
    private Path snapshots;

    @Wire("Till")
    static final class OldTill extends Entity<OldTill> {
        enum Coin {
            EURO
        }

        record Pay(int amount, Coin coin) implements Request<OldTill, String> {
            Pay {
                if (amount < 0) {
                    throw new IllegalArgumentException("amount must not be negative, was " + amount);
                }
            }
        }

        record Favourite() implements Request<OldTill, Coin> {}

        OldTill() {
            onQuery(Pay.class, pay -> reply("old " + pay.amount() + " " + pay.coin()));
            on(Favourite.class, asked -> reply(Coin.EURO));
        }
    }

    @Wire("Till")
    static final class NewTill extends Entity<NewTill> {
        static final Queue<String> REFUNDED = new ConcurrentLinkedQueue<>();

        enum Coin {
            EURO,
            POUND
        }

        record Pay(int amount, Coin coin, @Nullable String tip) implements Request<NewTill, String> {}

        record Refund(int amount) implements Request<NewTill, String> {}

        record Favourite() implements Request<NewTill, Coin> {}

        NewTill() {
            on(Pay.class, pay -> reply("new " + pay.amount() + " " + pay.coin() + " " + pay.tip()));
            on(Refund.class, refund -> {
                REFUNDED.add(id() + " " + refund.amount());
                return reply("new refund of " + refund.amount());
            });
            on(Favourite.class, asked -> reply(Coin.POUND));
        }
    }

    @AfterEach
    void stop() {
        kits.forEach(ActorTestKit::shutdownTestKit);
        NewTill.REFUNDED.clear();
    }

    @Test
    void a_request_unknown_to_an_old_owner_runs_once_a_new_owner_takes_over() {
        Sharding old = start(OldTill.class, OldTill::new, TestNode.PATIENT);
        old.entity(OldTill.class, "t").await(new OldTill.Pay(0, OldTill.Coin.EURO));
        EntityRef<NewTill> till =
                start(NewTill.class, NewTill::new, TestNode.PATIENT).entity(NewTill.class, "t");
        ProtocolRegistry.of(kits.get(0).system()).rollout("Till").update(null, true);

        List<CompletableFuture<String>> early = List.of(
                ask(till, new NewTill.Refund(1)),
                ask(till, new NewTill.Pay(2, NewTill.Coin.EURO, "keep it")),
                ask(till, new NewTill.Pay(3, NewTill.Coin.POUND, null)),
                ask(till, new NewTill.Pay(-3, NewTill.Coin.EURO, null)));
        till.tell(new NewTill.Refund(4));

        assertThat(till.await(new NewTill.Pay(5, NewTill.Coin.EURO, null)))
                .as("the old owner has seen all that was sent before, and serves")
                .isEqualTo("old 5 EURO");
        assertThat(old.entity(OldTill.class, "t").await(new OldTill.Pay(6, OldTill.Coin.EURO)))
                .isEqualTo("old 6 EURO");
        assertThat(early).noneMatch(CompletableFuture::isDone);
        assertThat(old.counters().failures()).isZero();

        Cluster leaving = Cluster.get(kits.get(0).system());
        leaving.manager().tell(Leave.create(leaving.selfMember().address()));

        assertThat(early.get(0)).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo("new refund of 1");
        assertThat(early.get(1)).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo("new 2 EURO keep it");
        assertThat(early.get(2)).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo("new 3 POUND null");
        assertThat(early.get(3)).succeedsWithin(1, TimeUnit.MINUTES).isEqualTo("new -3 EURO null");
        patiently().until(() -> NewTill.REFUNDED.size() == 2);
        assertThat(NewTill.REFUNDED).containsExactlyInAnyOrder("t 1", "t 4");
    }

    @Test
    void the_owner_logs_once_why_it_refuses_an_ask() {
        Logger rejector = (Logger) LoggerFactory.getLogger(RequestRejector.class);
        Sharding old = start(OldTill.class, OldTill::new, TestNode.PATIENT);
        old.entity(OldTill.class, "t").await(new OldTill.Pay(0, OldTill.Coin.EURO));
        EntityRef<NewTill> till =
                start(NewTill.class, NewTill::new, TestNode.PATIENT).entity(NewTill.class, "t");
        rejector.setLevel(Level.INFO);
        try (CapturedLog log = new CapturedLog()) {
            patiently()
                    .until(() -> till.ask(new NewTill.Refund(1), Duration.ofMillis(500))
                            .handle((reply, failure) -> String.valueOf(failure).contains("cannot do this yet"))
                            .toCompletableFuture()
                            .join());

            assertThat(log.containing("until the rollout has ended"))
                    .singleElement()
                    .asString()
                    .contains("Till has no request [Refund]");
        } finally {
            rejector.setLevel(null);
        }
    }

    @Test
    void an_unsupported_ask_times_out_with_the_reason_and_an_unsupported_tell_is_counted() {
        Sharding old = start(OldTill.class, OldTill::new, TestNode.PATIENT.withAskTimeout(Duration.ofMillis(500)));
        old.entity(OldTill.class, "t")
                .ask(new OldTill.Pay(0, OldTill.Coin.EURO), Duration.ofMinutes(1))
                .toCompletableFuture()
                .join();
        Sharding present = start(NewTill.class, NewTill::new, TestNode.PATIENT.withAskTimeout(Duration.ofMillis(500)));
        EntityRef<NewTill> till = present.entity(NewTill.class, "t");
        patiently()
                .ignoreExceptions()
                .until(() -> till.await(new NewTill.Pay(0, NewTill.Coin.EURO, null)), "old 0 EURO"::equals);

        // On a busy machine the ask may time out during an attempt, whose outcome is then unknown, so retry the
        // assertion.
        patiently()
                .untilAsserted(() -> assertThat(till.ask(new NewTill.Refund(1)))
                        .failsWithin(1, TimeUnit.MINUTES)
                        .withThrowableThat()
                        .havingCause()
                        .isInstanceOf(NotOwner.class)
                        .withMessageMatching(
                                "Till \\[t] cannot do this yet: Till has no request \\[Refund]; probably a new release is being rolled out; "
                                        + "nothing was stored, ask again later"));

        patiently().until(() -> {
            till.tell(new NewTill.Refund(2));
            return old.counters().deliveries().undelivered() > 0;
        });
        assertThat(NewTill.REFUNDED).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tells_without_room_to_wait_throw_and_the_others_outlast_their_sender_and_their_owner(boolean isOneEntity) {
        budget = "1MiB";
        Sharding old = start(OldTill.class, OldTill::new, TestNode.PATIENT);
        old.entity(OldTill.class, "t0").await(new OldTill.Pay(0, OldTill.Coin.EURO));
        ProtocolRegistry.of(kits.get(0).system()).rollout("Till").setHasOtherMembers(true);
        Sharding sender = start(NewTill.class, NewTill::new, TestNode.PATIENT);
        NewTill.Pay pay = new NewTill.Pay(0, NewTill.Coin.EURO, null);
        List<String> accepted = new ArrayList<>();

        assertThatThrownBy(() -> {
                    for (int number = 0; number < 5000; number++) {
                        String id = "t" + (isOneEntity ? 0 : number);
                        sender.entity(NewTill.class, id).tell(new NewTill.Refund(number));
                        accepted.add(id + " " + number);
                        if (number % 20 == 0) {
                            assertThat(ask(sender.entity(NewTill.class, "t0"), pay))
                                    .succeedsWithin(1, TimeUnit.MINUTES);
                        }
                    }
                })
                .isInstanceOf(Overloaded.class);
        assertThat(sender.entity(NewTill.class, "t0").await(pay)).isEqualTo("old 0 EURO");
        if (isOneEntity) {
            sender.entity(NewTill.class, "other").tell(pay);
        }
        patiently()
                .until(() -> ShardingStats.of(kits.get(0).system())
                                .tellsAwaitingRollout
                                .sum()
                        == accepted.size());
        start(NewTill.class, NewTill::new, TestNode.PATIENT)
                .entity(NewTill.class, "t0")
                .await(pay);
        for (int leaving : List.of(1, 0)) {
            CoordinatedShutdown.get(kits.get(leaving).system())
                    .runAll(CoordinatedShutdown.unknownReason())
                    .toCompletableFuture()
                    .join();
        }

        patiently().until(() -> NewTill.REFUNDED.size() >= accepted.size());
        assertThat(NewTill.REFUNDED).containsExactlyInAnyOrderElementsOf(accepted);
        assertThat(NewTill.REFUNDED.stream().filter(refund -> refund.startsWith("t0 ")))
                .containsExactlyElementsOf(isOneEntity ? accepted : accepted.subList(0, 1));
    }

    @Test
    void a_reply_that_the_old_release_cannot_read_reports_that_the_request_has_run() {
        Sharding present = start(NewTill.class, NewTill::new, TestNode.PATIENT);
        present.entity(NewTill.class, "t").await(new NewTill.Pay(0, NewTill.Coin.EURO, null));
        EntityRef<OldTill> till =
                start(OldTill.class, OldTill::new, TestNode.PATIENT).entity(OldTill.class, "t");

        assertThat(till.ask(new OldTill.Favourite()))
                .failsWithin(1, TimeUnit.MINUTES)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(UnserializableMessage.class)
                .withMessageStartingWith("Till [t] executed OldTill.Favourite, but this node cannot decode the reply")
                .withMessageContaining("POUND");
    }

    /**
     * Starts a node of one release. Rebalancing is effectively off, so a shard stays with its owner until that node
     * leaves.
     */
    private <E extends Entity<E>> Sharding start(Class<E> type, Supplier<E> factory, EntitySettings settings) {
        ActorTestKit kit = TestNode.create(
                snapshots, Map.of("pekko.cluster.sharding.rebalance-interval", "1h", "muster.memory-budget", budget));
        kits.add(kit);
        Sharding sharding = Sharding.start(
                kit.system(),
                List.of(new EntityType<>(type, factory, settings)),
                ShardingSettings.defaults().withShards(1));
        Cluster cluster = Cluster.get(kit.system());
        Cluster first = Cluster.get(kits.get(0).system());
        cluster.manager().tell(Join.create(first.selfMember().address()));
        patiently().until(() -> cluster.selfMember().status().equals(MemberStatus.up()));
        return sharding;
    }

    private static <E extends Entity<E>, R> CompletableFuture<R> ask(EntityRef<E> entity, Request<E, R> request) {
        return entity.ask(request).toCompletableFuture();
    }
}
