package dev.muster.samples.tickets;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;

/** The balance and tickets of one customer. As a durable entity, it stores its latest state instead of events. */
public final class Customer extends DurableEntity<Customer, Customer.Account> {
    /** The stored state: the balance in cents and the purchased tickets. */
    public record Account(long cents, List<String> tickets) {}

    /** Adds money to the balance. The request is rejected if the amount is negative or the sum would overflow. */
    public record Deposit(long cents) implements Request<Customer, Account> {}

    /** Deducts money from the balance. The request is rejected if the amount is negative or too high. */
    public record Pay(long cents) implements Request<Customer, Account> {}

    /** Adds a ticket to the account. */
    public record AddTicket(String ticket) implements Request<Customer, Account> {}

    /** Requests the current account. */
    public record Show() implements Request<Customer, Account> {}

    /** Creates a customer with an empty account and registers its request handlers. */
    public Customer() {
        super(new Account(0, List.of()));
        on(
                Deposit.class,
                deposit -> deposit.cents() < 0 || deposit.cents() > Long.MAX_VALUE - state().cents()
                        ? rejectWithCode("invalid-amount", "cannot deposit " + deposit.cents() + " cents")
                        : save(new Account(state().cents() + deposit.cents(), state().tickets()))
                                .thenReply(account -> account));
        on(
                Pay.class,
                pay -> pay.cents() < 0
                        ? rejectWithCode("invalid-amount", "cannot pay " + pay.cents() + " cents")
                        : pay.cents() > state().cents()
                                ? rejectWithCode(
                                        "low-balance",
                                        "your balance is only $" + BigDecimal.valueOf(state().cents(), 2))
                                : save(new Account(state().cents() - pay.cents(), state().tickets()))
                                        .thenReply(account -> account));
        on(AddTicket.class, add -> {
            List<String> tickets = new ArrayList<>(state().tickets());
            tickets.add(add.ticket());
            return save(new Account(state().cents(), tickets)).thenReply(account -> account);
        });
        on(Show.class, request -> reply(state()));
    }
}
