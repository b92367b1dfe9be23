package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** An idempotency key belongs to one request and one caller. */
class KeyOwnershipTest {
    private static final RequestContext ANN = RequestContext.of("user", "ann");
    private static final RequestContext BOB = RequestContext.of("user", "bob");

    private final ClusterKit app = ClusterKit.of(
            ClusterKit.application()
                    .entity(Campaign.class, Campaign::new)
                    .entity(Agent.class, Agent::new)
                    .entity(Purse.class, Purse::new)
                    .entity(Donation.class, Donation::new)
                    .entity(Checkout.class, Checkout::new),
            1);

    static final class Campaign extends DurableEntity<Campaign, Long> {
        record Line(String item) {}

        record Buy(long cents, List<Campaign.Line> lines) implements Request<Campaign, Long> {}

        record Label(Set<String> tags, Map<String, Long> prices) implements Request<Campaign, Long> {}

        record Wait(long round) implements Request<Campaign, Long> {}

        record Draw() implements Request<Campaign, Void> {}

        private final Waiting<Long> waiting = new Waiting<>();

        Campaign() {
            super(0L);
            on(Campaign.Buy.class, buy -> save(state() + 1).thenReply(number -> number));
            on(Label.class, label -> save(state() + 1).thenReply(number -> number));
            on(Wait.class, wait -> replyLater(waiting));
            on(Draw.class, draw -> {
                waiting.replyAll(7L);
                return done();
            });
        }
    }

    /** The next release of {@link Campaign}, whose new components are empty or get a default. */
    @Wire("Campaign")
    static final class NextCampaign extends DurableEntity<NextCampaign, Long> {
        record Line(String item, String size) {
            Line {
                size = size == null ? "M" : size;
            }
        }

        record Buy(long cents, Optional<String> note, String currency, List<NextCampaign.Line> lines)
                implements Request<NextCampaign, Long> {
            Buy {
                currency = currency == null ? "EUR" : currency;
            }
        }

        NextCampaign() {
            super(0L);
            on(NextCampaign.Buy.class, buy -> save(state() + 1).thenReply(number -> number));
        }
    }

    /** Buys for its caller, and repeats that when it is activated. */
    static final class Agent extends DurableEntity<Agent, String> {
        record Order() implements Request<Agent, Void> {}

        record Bought(String outcome) implements Request<Agent, Void> {}

        record Outcomes() implements Request<Agent, String> {}

        Agent() {
            super("");
            on(Order.class, order -> {
                startPurchase();
                return done();
            });
            on(Bought.class, bought -> save(state() + bought.outcome() + " ").thenDone());
            on(Outcomes.class, outcomes -> reply(state()));
        }

        private void startPurchase() {
            pipe(
                    entity(Campaign.class, "spring").once("k").ask(buy(500)),
                    number -> new Bought(number.toString()),
                    failure -> new Bought("refused"));
        }

        @Override
        protected void onActivate() {
            if (!state().isEmpty()) {
                startPurchase();
            }
        }
    }

    static final class Checkout extends Workflow<Checkout, String> {
        Checkout() {
            step(
                    "pay",
                    plan -> call(key -> CompletableFuture.failedFuture(
                            EntityException.of(FailureReason.KEY_REUSED, RequestOutcome.UNKNOWN, "reused"))));
        }
    }

    /** Sends another amount with each attempt, and loses the reply of the first. */
    static final class Donation extends Workflow<Donation, String> {
        private long attempts;

        Donation() {
            step("pay", plan -> {
                EntityRef<Purse> purse = entity(Purse.class, "p");
                long cents = ++attempts;
                return call(key -> purse.once(key).ask(new Purse.Deposit(cents)).thenApply(reply -> {
                    if (cents == 1) {
                        throw new IllegalStateException("the reply is lost");
                    }
                    return reply;
                }));
            });
        }
    }

    static final class Forwarder extends Entity<Forwarder> {
        record Forward() implements Request<Forwarder, Boolean> {}

        Forwarder() {
            on(Forward.class, forward -> {
                assertThatIllegalStateException()
                        .isThrownBy(() -> entity(Gadget.class, "g").once("k"))
                        .withMessageContaining("Gadget stores nothing");
                return reply(true);
            });
        }
    }

    @AfterEach
    void close() {
        app.close();
    }

    private OnceRef<Campaign> onceAs(RequestContext caller) {
        return app.entity(Campaign.class, "spring").withContext(caller).once("k");
    }

    private static Campaign.Buy buy(long cents) {
        return new Campaign.Buy(cents, List.of(new Campaign.Line("hat"), new Campaign.Line("cap")));
    }

    private static void assertRefused(ThrowingCallable call) {
        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(call)
                .withMessageEndingWith("key [k] for another request or caller. That request may have taken effect")
                .returns(FailureReason.KEY_REUSED, RequestRejected::reason)
                .returns(RequestOutcome.UNKNOWN, RequestRejected::outcome);
    }

    @Test
    void other_contents_and_other_callers_are_refused_after_a_restart() {
        onceAs(ANN).await(buy(500));
        app.restart();

        assertRefused(() -> onceAs(ANN).await(buy(900)));
        assertRefused(() -> onceAs(BOB).await(buy(500)));
        assertRefused(() -> onceAs(RequestContext.empty()).await(buy(500)));
        assertRefused(() -> onceAs(ANN.with("correlation", "2")).await(buy(500)));
        assertThat(onceAs(ANN).await(buy(500))).isEqualTo(1);
    }

    @Test
    void an_entity_resumes_a_callers_request_without_the_context_but_an_anonymous_caller_cannot() {
        EntityRef<Agent> agent = app.entity(Agent.class, "a");
        agent.withContext(ANN).await(new Agent.Order());
        app.settle();
        app.restart();
        agent.await(new Agent.Outcomes());
        app.settle();

        agent.await(new Agent.Order());
        app.settle();

        assertThat(agent.await(new Agent.Outcomes())).isEqualTo("1 1 refused ");
    }

    @Test
    void an_entity_does_not_resume_the_request_of_another_sender() {
        app.entity(Agent.class, "anns").withContext(ANN).await(new Agent.Order());
        EntityRef<Agent> agent = app.entity(Agent.class, "bobs");
        app.settle();
        agent.withContext(BOB).await(new Agent.Order());
        app.settle();

        app.restart();
        agent.await(new Agent.Outcomes());
        app.settle();

        assertThat(agent.await(new Agent.Outcomes())).isEqualTo("refused refused ");
    }

    @Test
    void an_entity_does_not_resume_the_request_of_a_caller_that_is_no_entity() {
        onceAs(ANN).await(buy(500));
        EntityRef<Agent> agent = app.entity(Agent.class, "a");
        agent.await(new Agent.Bought("start"));

        app.restart();
        agent.await(new Agent.Outcomes());
        app.settle();

        assertThat(agent.await(new Agent.Outcomes())).isEqualTo("start refused ");
    }

    @Test
    void an_entity_repeats_its_own_work_in_a_callers_context() {
        EntityRef<Agent> agent = app.entity(Agent.class, "a");
        agent.await(new Agent.Bought("start"));
        app.restart();
        agent.await(new Agent.Outcomes());
        app.settle();

        agent.withContext(ANN).await(new Agent.Order());
        app.settle();

        assertThat(agent.await(new Agent.Outcomes())).isEqualTo("start 1 1 ");
    }

    @Test
    void the_renewal_of_a_refused_key_survives_a_restart() {
        EntityRef<Purse> purse = app.entity(Purse.class, "p");
        purse.once("k").await(new Purse.Deposit(5));
        onceAs(ANN).await(buy(500));

        for (int attempt = 0; attempt < 9; attempt++) {
            app.advance(Duration.ofMinutes(20));
            purse.once("other-" + attempt).await(new Purse.Deposit(1));
            app.entity(Campaign.class, "spring").once("other-" + attempt).await(buy(1));

            assertRefused(() -> purse.once("k").await(new Purse.Deposit(6)));
            assertRefused(() -> onceAs(ANN).await(buy(900)));
            app.settle();
            app.restart();
        }
    }

    @Test
    void a_changed_retry_does_not_run_by_outlasting_the_retention() {
        EntityRef<Purse> purse = app.entity(Purse.class, "p");
        purse.once("k").await(new Purse.Deposit(5));
        onceAs(ANN).await(buy(500));

        for (int attempt = 0; attempt < 9; attempt++) {
            app.advance(Duration.ofMinutes(20));
            purse.await(new Purse.Deposit(1));
            app.entity(Campaign.class, "spring").await(buy(1));

            assertRefused(() -> purse.once("k").await(new Purse.Deposit(6)));
            assertRefused(() -> onceAs(ANN).await(buy(900)));
        }
    }

    @Test
    void a_stored_rejection_belongs_to_its_caller() {
        EntityRef<Purse> purse = app.entity(Purse.class, "p");
        assertThatExceptionOfType(RequestRejected.class)
                .isThrownBy(() -> purse.withContext(ANN).once("k").await(new Purse.Withdraw(5)))
                .withMessage("only 0 left");
        app.restart();

        assertRefused(() -> purse.withContext(BOB).once("k").await(new Purse.Withdraw(5)));
    }

    @Test
    void a_retry_may_differ_in_its_incidental_entries() {
        onceAs(ANN.withIncidental("correlation", "1").withIncidental("span", "a"))
                .await(buy(500));

        assertThat(onceAs(ANN.withIncidental("correlation", "2")).await(buy(500)))
                .isEqualTo(1);
        assertThat(onceAs(ANN).await(buy(500))).isEqualTo(1);
        assertRefused(() -> onceAs(BOB.withIncidental("correlation", "1")).await(buy(500)));
    }

    @Test
    void an_entry_stays_incidental_in_a_part_of_its_context() {
        RequestContext context = ANN.with("role", "admin").withIncidental("correlation", "1");

        assertThat(context.only(List.of("user", "correlation")).withoutIncidental())
                .isEqualTo(ANN);
        assertThat(context.only(List.of("user"))).isEqualTo(ANN);
    }

    @Test
    void an_empty_list_differs_from_a_missing_one() {
        onceAs(ANN).await(new Campaign.Buy(500, null));

        assertRefused(() -> onceAs(ANN).await(new Campaign.Buy(500, List.of())));
    }

    @Test
    void the_order_of_sets_and_maps_does_not_matter() {
        Map<String, Long> ascending = new LinkedHashMap<>();
        Map<String, Long> descending = new LinkedHashMap<>();
        List.of("a", "b").forEach(name -> ascending.put(name, 1L));
        List.of("b", "a").forEach(name -> descending.put(name, 1L));
        onceAs(ANN).await(new Campaign.Label(new LinkedHashSet<>(ascending.keySet()), ascending));

        assertThat(onceAs(ANN).await(new Campaign.Label(new LinkedHashSet<>(descending.keySet()), descending)))
                .isEqualTo(1);
    }

    @Test
    void only_a_retry_joins_a_request_that_waits_for_its_reply() {
        CompletionStage<Long> first = onceAs(ANN).ask(new Campaign.Wait(1));
        app.advance(Duration.ofMillis(500));

        assertRefused(() -> onceAs(BOB).await(new Campaign.Wait(1)));
        assertRefused(() -> onceAs(ANN).await(new Campaign.Wait(2)));
        CompletionStage<Long> retry = onceAs(ANN).ask(new Campaign.Wait(1));
        app.entity(Campaign.class, "spring").await(new Campaign.Draw());

        assertThat(List.of(app.await(first), app.await(retry))).containsExactly(7L, 7L);
    }

    @Test
    void a_retry_matches_across_a_release_that_adds_components() {
        onceAs(ANN).await(buy(500));
        app.switchTo(ClusterKit.application().entity(NextCampaign.class, NextCampaign::new));
        OnceRef<NextCampaign> once =
                app.entity(NextCampaign.class, "spring").withContext(ANN).once("k");
        List<NextCampaign.Line> lines = List.of(new NextCampaign.Line("hat", "M"), new NextCampaign.Line("cap", "M"));

        assertThat(once.await(new NextCampaign.Buy(500, Optional.empty(), "EUR", lines)))
                .isEqualTo(1);
        assertRefused(() -> once.await(new NextCampaign.Buy(900, Optional.empty(), "EUR", lines)));
        assertRefused(() -> once.await(new NextCampaign.Buy(500, Optional.empty(), "USD", lines)));
    }

    @Test
    void a_workflow_does_not_take_a_reused_key_for_a_call_without_effect() {
        EntityRef<Checkout> checkout = app.entity(Checkout.class, "1");

        checkout.await(Checkout.start("plan"));
        app.advance(Duration.ofSeconds(1));

        assertThat(checkout.await(Checkout.status()).phase()).isEqualTo(WorkflowStatus.Phase.RUNNING);
    }

    @Test
    void a_stuck_workflow_does_not_outlast_the_key_of_its_call() {
        EntityRef<Donation> donation = app.entity(Donation.class, "1");

        donation.await(Donation.start("plan"));
        app.advance(Duration.ofHours(5));

        assertThat(donation.await(Donation.status()).phase()).isEqualTo(WorkflowStatus.Phase.STUCK);
    }

    @Test
    void the_kit_compares_contents_and_callers() {
        EntityKit<Campaign> kit = EntityKit.of(Campaign::new, "spring");
        kit.askOnce(ANN, "k", buy(500));

        assertRefused(() -> kit.askOnce(BOB, "k", buy(500)).reply());
        assertRefused(() -> kit.askOnce(ANN, "k", buy(900)).reply());
        assertThat(kit.askOnce(ANN, "k", buy(500)).reply()).isEqualTo(1);
    }

    @Test
    void the_kit_refuses_a_key_for_a_stubbed_entity_that_stores_nothing() {
        assertThat(EntityKit.of(Forwarder::new, "f")
                        .ask(new Forwarder.Forward())
                        .reply())
                .isTrue();
    }
}
