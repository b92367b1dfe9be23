package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class EarlySignalsTest {
    static final class Payment extends Workflow<Payment, Payment.Plan> {
        record Plan(String skipped, String approvers) {}

        record Approve(String by) implements Request<Payment, Void> {}

        Payment(List<String> results) {
            step("check", plan -> pause(Duration.ofHours(5)));
            for (String name : List.of("first", "second", "third")) {
                waitForAny(
                                name,
                                signal(Approve.class)
                                        .keep((plan, approve) ->
                                                new Plan(plan.skipped(), plan.approvers() + approve.by())))
                        .when(plan -> !name.equals(plan.skipped()));
            }
            step("pay", plan -> {
                results.add(plan.approvers());
                return nothing();
            });
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void equal_signals_whose_reminders_are_due_together_are_all_kept(long seed) {
        List<String> results = new ArrayList<>();
        try (ClusterKit app =
                ClusterKit.of(ClusterKit.application().entity(Payment.class, () -> new Payment(results)), seed)) {
            EntityRef<Payment> payment = app.entity(Payment.class, "p");
            payment.await(Payment.start(new Payment.Plan("none", "")));
            for (int count = 0; count < 3; count++) {
                payment.tell(new Payment.Approve("a"));
            }

            app.advance(Duration.ofHours(6));

            assertThat(results).containsOnly("aaa");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "first", "second", "third"})
    void each_step_that_waits_for_a_type_holds_one_signal_and_they_are_used_in_order(String skipped) {
        List<String> results = new ArrayList<>();
        try (ClusterKit app =
                ClusterKit.of(ClusterKit.application().entity(Payment.class, () -> new Payment(results)), 1)) {
            EntityRef<Payment> payment = app.entity(Payment.class, "p");
            payment.await(Payment.start(new Payment.Plan(skipped, "")));
            for (String approver : List.of("a", "b", "c")) {
                payment.await(new Payment.Approve(approver));
            }
            assertThatThrownBy(() -> payment.await(new Payment.Approve("d"))).isInstanceOf(RequestRejected.class);

            app.restart();
            app.advance(Duration.ofHours(6));

            assertThat(results).containsOnly(skipped.equals("none") ? "abc" : "ab");
        }
    }

    static LongStream seeds() {
        return LongStream.range(0, 30);
    }
}
