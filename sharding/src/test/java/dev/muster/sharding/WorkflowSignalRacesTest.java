package dev.muster.sharding;

import static dev.muster.sharding.WorkflowStep.END;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests waits for the first of several signals, signals in loops, and signals before the start. */
@Tag("extended")
class WorkflowSignalRacesTest {
    private static final class Review extends Workflow<Review, Review.Plan> {
        record Plan(String log) {
            Plan plus(String text) {
                return new Plan(log + text);
            }
        }

        record Approve(String by) implements Request<Review, Void> {}

        record Decline(String by) implements Request<Review, Void> {}

        Review(Consumer<Review> steps) {
            steps.accept(this);
            if (!runtime().hasRequestHandler(Decline.class)) {
                on(Decline.class, decline -> reject("no step waits for this"));
            }
        }

        WorkflowSignal<Plan, Approve> approval() {
            return signal(Approve.class).keep((plan, approve) -> plan.plus("+" + approve.by()));
        }

        WorkflowSignal<Plan, Decline> denial() {
            return signal(Decline.class).keep((plan, decline) -> plan.plus("-" + decline.by()));
        }

        WorkflowStep<Plan, Void> rest(String name) {
            return step(name, plan -> pause(ofHours(1)));
        }
    }

    private EntityKit<Review> kit;

    private void declare(Consumer<Review> steps) {
        kit = EntityKit.of(() -> new Review(steps), "r");
    }

    private void start() {
        kit.ask(Review.start(new Review.Plan("")));
    }

    private void declareDecision() {
        declare(w -> {
            w.acceptSignalsBeforeStart(ofDays(1));
            w.rest("prepare");
            w.waitForAny("decide", w.approval().next("pay"), w.denial().next(END));
            w.rest("pay");
        });
    }

    private String step() {
        return kit.ask(Review.status()).reply().step();
    }

    private String finalLog() {
        return kit.ask(Review.awaitResult()).reply().plan().log();
    }

    private boolean accepts(Request<Review, Void> signal) {
        return kit.ask(signal).rejection().isEmpty();
    }

    @Test
    void the_first_signal_selects_the_next_step_and_the_other_is_rejected() {
        declareDecision();
        start();
        kit.advance(ofHours(1));

        kit.ask(new Review.Approve("ann"));

        assertThat(step()).isEqualTo("pay");
        assertThat(accepts(new Review.Decline("bob"))).isFalse();
    }

    @Test
    void an_early_signal_wins_the_race_even_across_a_restart() {
        declareDecision();
        start();
        kit.ask(new Review.Decline("bob"));
        kit.restart();
        assertThat(accepts(new Review.Approve("ann"))).isFalse();

        kit.advance(ofHours(1));

        assertThat(finalLog()).isEqualTo("-bob");
    }

    @Test
    void a_skip_does_not_take_the_decision_of_a_signal() {
        declareDecision();
        start();
        kit.advance(ofHours(1));

        assertThat(kit.ask(Review.skip("decide")).rejection()).isPresent();
        assertThat(step()).isEqualTo("decide");
    }

    @Test
    void a_signal_ends_only_one_of_the_waits_for_its_type() {
        declare(w -> {
            w.rest("prepare");
            w.waitForAny("first", w.approval());
            w.waitForAny("second", w.approval());
        });
        start();
        kit.ask(new Review.Approve("ann"));
        kit.advance(ofDays(1));
        assertThat(step()).isEqualTo("second");

        kit.ask(new Review.Approve("bob"));

        assertThat(finalLog()).isEqualTo("+ann+bob");
    }

    @Test
    void an_early_signal_in_a_loop_counts_for_one_pass() {
        declare(w -> {
            w.rest("rest");
            w.waitForAny("vote", w.approval().next("rest"), w.denial().next(END));
        });
        start();

        kit.ask(new Review.Approve("ann"));
        kit.advance(ofHours(1));
        kit.ask(new Review.Approve("bob"));
        kit.advance(ofDays(1));
        kit.ask(new Review.Decline("eve"));

        assertThat(finalLog()).isEqualTo("+ann+bob-eve");
    }

    @Test
    void an_early_signal_without_a_keep_function_counts_for_one_pass_too() {
        declare(w -> {
            w.rest("rest");
            w.waitFor("vote", Review.Approve.class).next("rest");
        });
        start();

        kit.ask(new Review.Approve("ann"));
        kit.advance(ofDays(1));

        assertThat(step()).isEqualTo("vote");
        assertThat(kit.ask(Review.describeRun()).reply().pass()).isEqualTo(2);
    }

    @Test
    void a_signal_for_a_step_that_cannot_be_reached_anymore_is_rejected() {
        declare(w -> {
            w.waitFor("vote", Review.Approve.class).within(ofHours(1)).onTimeout("escalate");
            w.waitFor("escalate", Review.Decline.class);
        });
        start();

        kit.advance(ofHours(1));

        assertThat(accepts(new Review.Approve("ann"))).isFalse();
    }

    @Test
    void a_signal_before_the_start_is_rejected_by_default() {
        declare(w -> w.waitForAny("decide", w.approval()));

        assertThat(accepts(new Review.Approve("ann"))).isFalse();
    }

    @Test
    void a_signal_before_the_start_is_kept_for_its_step_and_its_expiry_is_canceled() {
        declareDecision();
        kit.ask(new Review.Approve("ann"));
        kit.advance(ofHours(23));

        start();
        kit.advance(ofDays(2));

        assertThat(finalLog()).isEqualTo("+ann");
    }

    @Test
    void a_signal_before_the_start_can_complete_a_workflow_at_its_start() {
        declare(w -> {
            w.acceptSignalsBeforeStart(ofDays(1));
            w.waitFor("vote", Review.Approve.class);
        });
        kit.ask(new Review.Approve("ann"));

        start();
        kit.advance(ofDays(2));

        assertThat(kit.ask(Review.status()).reply().phase()).isEqualTo(WorkflowStatus.Phase.DONE);
    }

    @Test
    void a_signal_before_the_start_expires() {
        declareDecision();
        kit.ask(new Review.Approve("ann"));
        kit.advance(ofHours(25));

        start();
        kit.advance(ofDays(1));

        assertThat(step()).isEqualTo("decide");
    }

    @Test
    void a_signal_before_the_start_can_be_erased() {
        declareDecision();
        kit.ask(new Review.Approve("ann"));

        assertThat(accepts(Review.forget())).isTrue();
        start();
        kit.advance(ofDays(1));

        assertThat(step()).isEqualTo("decide");
    }
}
