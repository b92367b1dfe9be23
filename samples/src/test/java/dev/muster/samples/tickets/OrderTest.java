package dev.muster.samples.tickets;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntityKit;
import dev.muster.sharding.RequestRejected;
import dev.muster.sharding.Sent;
import dev.muster.sharding.WorkflowStatus;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class OrderTest {
    private static final TreeSet<String> SEATS = new TreeSet<>(List.of("A1", "A2"));
    private final EntityKit<Order> order = EntityKit.of(() -> new Order(PaymentProvider.STAND_IN), "1");

    private void hold() {
        order.ask(Order.start(new Order.Plan("ann", "jazz", SEATS, 5000)));
        last().reply(null);
    }

    private Sent last() {
        List<Sent> sent = order.sent();
        return sent.get(sent.size() - 1);
    }

    private WorkflowStatus status() {
        return Objects.requireNonNull(
                order.ask(Order.<Order, Order.Plan>status()).reply());
    }

    private String state() {
        return status().phase().toString();
    }

    @Test
    void seats_are_sold_when_they_are_paid() {
        hold();
        order.ask(new Order.CheckOut());
        assertThat(last().request()).isEqualTo(new Customer.Pay(5000));
        last().reply(new Customer.Account(0, List.of()));
        assertThat(last().request()).isEqualTo(new Concert.Sell("1", "ann"));
        last().reply(null);

        assertThat(state()).isEqualTo("DONE");
    }

    @Test
    void an_order_for_a_seat_that_does_not_exist_holds_nothing() {
        order.ask(Order.start(new Order.Plan("ann", "jazz", new TreeSet<>(List.of("A1", "Z9")), 5000)));

        assertThat(order.sent()).isEmpty();
        assertThat(state()).isEqualTo("UNDONE");
        assertThat(status().reason()).isEqualTo("there is no seat Z9");
    }

    @Test
    void an_expired_hold_has_a_reason_for_the_customer() {
        hold();

        order.advance(Duration.ofMinutes(10));
        last().reply(null);

        assertThat(state()).isEqualTo("UNDONE");
        assertThat(status().reason()).isEqualTo("the hold has expired");
    }

    @Test
    void seats_are_free_again_when_nobody_checks_out_for_ten_minutes() {
        hold();
        order.advance(Duration.ofMinutes(10));

        assertThat(last().request()).isEqualTo(new Concert.Free("1"));
    }

    @Test
    void seats_are_free_again_when_there_is_too_little_money() {
        hold();
        order.ask(new Order.CheckOut());
        last().fail(new RequestRejected("your balance is only $0.10"));

        assertThat(last().request()).isEqualTo(new Concert.Free("1"));
    }
}
