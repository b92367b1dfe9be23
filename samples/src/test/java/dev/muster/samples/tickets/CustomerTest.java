package dev.muster.samples.tickets;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.EntityKit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("extended")
class CustomerTest {
    @Test
    void negative_and_overflowing_amounts_leave_the_balance_unchanged() {
        EntityKit<Customer> kit = EntityKit.of(Customer::new, "ann");
        kit.ask(new Customer.Deposit(100));

        kit.ask(new Customer.Deposit(-1));
        kit.ask(new Customer.Deposit(Long.MAX_VALUE));
        kit.ask(new Customer.Pay(-5));

        assertThat(kit.ask(new Customer.Show()).reply().cents()).isEqualTo(100);
    }
}
