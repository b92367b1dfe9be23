package dev.muster.sharding;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.muster.workflows.limit.RateLimiter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stored calls under rate limits, and after a {@link RetryAfter}. */
@Tag("extended")
class LimitedStoredCallsTest {

    private static final RateLimit FIVE_A_SECOND = RateLimit.perSecond("mail", 5);
    private static final RateLimit ONE_A_MINUTE = RateLimit.perMinute("mail", 1);

    private final Mailer mailer = new Mailer();
    private ClusterKit kit;

    static final class Mailer {
        final List<String> texts = new ArrayList<>();
        final List<Instant> times = new ArrayList<>();
        Supplier<Instant> clock = Instant::now;
        Function<String, CompletionStage<String>> answer = CompletableFuture::completedFuture;

        CompletionStage<String> send(String text) {
            texts.add(text);
            times.add(clock.get());
            return answer.apply(text);
        }

        Duration between(int first, int second) {
            return Duration.between(times.get(first), times.get(second));
        }

        void assertWithin(RateLimit limit) {
            for (int last = limit.calls(); last < times.size(); last++) {
                assertThat(between(last - limit.calls(), last)).isGreaterThan(limit.period());
            }
        }
    }

    /** Counts the replies to its calls. */
    static final class Desk extends DurableEntity<Desk, Integer> {
        enum Kind {
            LIMITED,
            BLOCKING,
            UNLIMITED
        }

        record Post(Kind kind, List<String> texts) implements Request<Desk, Void> {}

        record Close() implements Request<Desk, Void> {}

        record Mail(String text) implements Request<Desk, String> {}

        record MailBlocking(String text) implements Request<Desk, String> {}

        record Page(String text) implements Request<Desk, String> {}

        Desk(Mailer mailer, RateLimit limit) {
            super(0);
            onCall(Mail.class, limit, (mail, key) -> mailer.send(mail.text()));
            onCallBlocking(
                    MailBlocking.class,
                    limit,
                    (mail, key) ->
                            mailer.send(mail.text()).toCompletableFuture().join());
            onCall(Page.class, (page, key) -> mailer.send(page.text()));
            on(Post.class, post -> {
                Persisted<Integer> write = save(state());
                post.texts()
                        .forEach(text -> write.thenCall(
                                switch (post.kind()) {
                                    case LIMITED -> new Mail(text);
                                    case BLOCKING -> new MailBlocking(text);
                                    case UNLIMITED -> new Page(text);
                                }));
                return write.thenDone();
            });
            on(Close.class, close -> forget().thenDone());
            onReply(Mail.class, (mail, id) -> save(state() + 1).thenDone());
            onReply(MailBlocking.class, (mail, id) -> save(state() + 1).thenDone());
            onReply(Page.class, (page, id) -> save(state() + 1).thenDone());
        }
    }

    static final class Campaign extends Workflow<Campaign, String> {
        Campaign(Mailer mailer, RateLimit limit) {
            step("mail", text -> call(key -> mailer.send(text))).limit(limit);
        }
    }

    @AfterEach
    void close() {
        if (kit != null) {
            kit.close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void the_calls_of_all_entities_are_made_in_order_at_nearly_the_full_rate(boolean isBlocking) {
        start(FIVE_A_SECOND);

        for (String text : texts(60)) {
            post(text, isBlocking ? Desk.Kind.BLOCKING : Desk.Kind.LIMITED, List.of(text));
        }
        kit.settle();

        assertThat(mailer.texts).containsExactlyElementsOf(texts(60));
        mailer.assertWithin(FIVE_A_SECOND);
        assertThat(mailer.between(0, 59)).isLessThan(Duration.ofMillis(12_500));
    }

    @Test
    void calls_and_workflow_steps_share_a_limit() {
        start(application(mailer, FIVE_A_SECOND).entity(Campaign.class, () -> new Campaign(mailer, FIVE_A_SECOND)));

        post("desk", Desk.Kind.LIMITED, texts(20));
        texts(20).forEach(id -> kit.await(kit.entity(Campaign.class, id).ask(Campaign.start("step"))));
        kit.settle();

        assertThat(mailer.texts).hasSize(40);
        mailer.assertWithin(FIVE_A_SECOND);
    }

    @Test
    void a_call_and_a_step_must_give_a_name_the_same_rate() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start(application(mailer, FIVE_A_SECOND)
                        .entity(Campaign.class, () -> new Campaign(mailer, ONE_A_MINUTE))))
                .withMessageContaining("the rate limit [mail] is declared with");
    }

    @Test
    void a_full_outbox_of_waiting_calls_drains_at_the_full_rate() {
        RateLimit limit = RateLimit.perSecond("mail", 50);
        start(limit);

        post("desk", Desk.Kind.LIMITED, texts(1000));
        kit.settle();

        assertThat(kit.state(Desk.class, "desk")).isEqualTo(1000);
        mailer.assertWithin(limit);
        assertThat(mailer.between(0, 999)).isLessThan(Duration.ofSeconds(22));
    }

    @Test
    void waiting_calls_do_not_hold_up_a_call_without_a_limit() {
        start(ONE_A_MINUTE);
        post("desk", Desk.Kind.LIMITED, texts(300));

        post("desk", Desk.Kind.UNLIMITED, List.of("urgent"));
        kit.advance(Duration.ofSeconds(5));

        assertThat(mailer.texts).hasSize(2).contains("urgent");
    }

    @Test
    void a_waiting_call_lets_its_entity_be_passivated_and_still_gets_its_turn() {
        RateLimit limit = RateLimit.perHour("mail", 2);
        start(limit);
        post("desk", Desk.Kind.LIMITED, texts(2));

        kit.advance(Duration.ofMinutes(20));
        assertThat(kit.cluster().runningNodes())
                .allMatch(node -> node.findActivation("Desk", "desk").isEmpty());
        kit.advance(Duration.ofMinutes(11));

        assertThat(mailer.between(0, 1)).isBetween(Duration.ofMinutes(30), Duration.ofSeconds(1804));
    }

    @Test
    void waiting_costs_the_entity_no_write() {
        start(ONE_A_MINUTE);
        List<String> writers = new ArrayList<>();
        kit.cluster().store().addChangeListener((type, id, version, isErasure) -> writers.add(type));

        post("desk", Desk.Kind.LIMITED, texts(5));
        kit.settle();

        assertThat(writers).filteredOn("Desk"::equals).hasSize(1 + 5);
    }

    @Test
    void retries_keep_the_limit_and_let_other_calls_go_first() {
        mailer.answer = text -> text.equals("0") ? failedFuture(new IOException("reset")) : completedFuture(text);
        start(ONE_A_MINUTE);

        texts(4).forEach(text -> post(text, Desk.Kind.LIMITED, List.of(text)));
        kit.advance(Duration.ofMinutes(10));

        assertThat(mailer.texts.subList(0, 6)).containsExactly("0", "1", "2", "3", "0", "0");
        mailer.assertWithin(ONE_A_MINUTE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retry_after_pauses_the_whole_limit_across_a_restart(boolean isBlocking) {
        refuseFirstCall(Duration.ofMinutes(10));
        start(FIVE_A_SECOND);

        post("first", isBlocking ? Desk.Kind.BLOCKING : Desk.Kind.LIMITED, List.of("refused"));
        kit.advance(Duration.ofSeconds(1));
        post("second", Desk.Kind.LIMITED, List.of("other"));
        kit.restart();
        kit.settle();

        assertThat(mailer.texts).containsExactlyInAnyOrder("refused", "refused", "other");
        assertThat(mailer.between(0, 1)).isBetween(Duration.ofMinutes(10), Duration.ofSeconds(610));
    }

    @Test
    void retry_after_delays_only_its_own_call_without_a_limit() {
        refuseFirstCall(Duration.ofMinutes(30));
        start(FIVE_A_SECOND);

        post("desk", Desk.Kind.UNLIMITED, List.of("refused", "other"));
        kit.settle();

        assertThat(mailer.texts).containsExactly("refused", "other", "refused");
        assertThat(mailer.between(0, 1)).isLessThan(Duration.ofSeconds(1));
        assertThat(mailer.between(0, 2)).isBetween(Duration.ofMinutes(30), Duration.ofMinutes(31));
    }

    @Test
    void an_entity_kit_ignores_the_limit_and_honors_retry_after() {
        refuseFirstCall(Duration.ofMinutes(5));
        EntityKit<Desk> desk = EntityKit.of(() -> new Desk(mailer, ONE_A_MINUTE), "desk");

        desk.ask(new Desk.Post(Desk.Kind.LIMITED, texts(3)));
        desk.advance(Duration.ofSeconds(299));
        assertThat(mailer.texts).containsExactly("0", "1", "2");
        desk.advance(Duration.ofSeconds(15));

        assertThat(mailer.texts).containsExactly("0", "1", "2", "0");
    }

    @Test
    void a_new_owner_of_the_limit_wakes_the_waiting_calls() {
        start(FIVE_A_SECOND);
        post("desk", Desk.Kind.LIMITED, texts(100));
        kit.advance(Duration.ofSeconds(2));

        kit.cluster().runningNodes().stream()
                .flatMap(node -> node.findActivation(RateLimiter.TYPE_NAME, "mail").stream())
                .findFirst()
                .orElseThrow()
                .requestPassivation();
        kit.advance(Duration.ofMillis(100));
        post("other", Desk.Kind.LIMITED, List.of("later"));
        kit.settle();

        assertThat(mailer.texts).hasSize(101).endsWith("later");
        mailer.assertWithin(FIVE_A_SECOND);
    }

    @Test
    void the_waiting_calls_of_an_erased_entity_are_still_made_in_their_turns() {
        start(ONE_A_MINUTE);
        post("desk", Desk.Kind.LIMITED, texts(3));

        kit.await(kit.entity(Desk.class, "desk").ask(new Desk.Close()));
        kit.advance(Duration.ofSeconds(125));

        assertThat(mailer.texts).containsExactlyInAnyOrderElementsOf(texts(3));
        mailer.assertWithin(ONE_A_MINUTE);
        assertThat(kit.ids(Desk.class)).isEmpty();
    }

    @Test
    void a_permit_that_expires_behind_a_slow_write_is_not_used() {
        start(FIVE_A_SECOND);
        post("desk", Desk.Kind.LIMITED, texts(30));
        kit.advance(Duration.ofSeconds(1));

        kit.cluster().store().setSlowdown(Duration.ofSeconds(4));
        kit.advance(Duration.ofSeconds(30));
        kit.cluster().store().setSlowdown(Duration.ZERO);
        kit.settle();

        assertThat(mailer.texts).containsExactlyInAnyOrderElementsOf(texts(30));
        mailer.assertWithin(FIVE_A_SECOND);
    }

    @Test
    void under_faults_the_limit_holds_and_each_reply_is_handled_once() {
        ClusterKit.explore(30, Mailer::new, flaky -> application(flaky, FIVE_A_SECOND), (flaky, faulty) -> {
            flaky.clock = faulty::now;
            flaky.answer = text ->
                    flaky.texts.size() % 7 == 0 ? failedFuture(new IOException("reset")) : completedFuture(text);
            for (String id : texts(4)) {
                Desk.Kind kind = id.equals("0") ? Desk.Kind.BLOCKING : Desk.Kind.LIMITED;
                faulty.await(faulty.entity(Desk.class, id).ask(new Desk.Post(kind, texts(25))));
            }

            faulty.injectFaults();
            faulty.advance(Duration.ofSeconds(40));
            faulty.settle();

            assertThat(texts(4))
                    .allSatisfy(id -> assertThat(faulty.state(Desk.class, id)).isEqualTo(25));
            flaky.assertWithin(FIVE_A_SECOND);
        });
    }

    private static ClusterKit.Application application(Mailer mailer, RateLimit limit) {
        return ClusterKit.application().entity(Desk.class, () -> new Desk(mailer, limit));
    }

    private void start(RateLimit limit) {
        start(application(mailer, limit));
    }

    private void start(ClusterKit.Application application) {
        kit = ClusterKit.of(application, 1);
        mailer.clock = kit::now;
    }

    private void refuseFirstCall(Duration pause) {
        mailer.answer = text -> mailer.texts.size() == 1 ? failedFuture(new RetryAfter(pause)) : completedFuture(text);
    }

    private void post(String id, Desk.Kind kind, List<String> texts) {
        kit.await(kit.entity(Desk.class, id).ask(new Desk.Post(kind, texts)));
    }

    private static List<String> texts(int count) {
        return IntStream.range(0, count).mapToObj(String::valueOf).toList();
    }
}
