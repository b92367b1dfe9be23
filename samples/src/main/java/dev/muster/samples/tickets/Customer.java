package dev.muster.samples.tickets;

import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import java.util.ArrayList;
import java.util.List;

/** A customer's money and tickets. */
public final class Customer extends DurableEntity<Customer, Customer.Account> {
    /** What a customer has. */
    public record Account(long cents, List<String> tickets) {}

    /** Puts money in. */
    public record Deposit(long cents) implements Request<Customer, Account> {}

    /** Takes money. */
    public record Pay(long cents) implements Request<Customer, Account> {}

    /** Adds a line to the list. */
    public record AddTicket(String ticket) implements Request<Customer, Account> {}

    /** Asks for all. */
    public record Show() implements Request<Customer, Account> {}

    /** One who has nothing. */
    public Customer() {
        super(new Account(0, List.of()));
        on(
                Deposit.class,
                deposit -> save(new Account(state().cents() + deposit.cents(), state().tickets()))
                        .thenReply(account -> account));
        on(
                Pay.class,
                pay -> pay.cents() > state().cents()
                        ? reject("only " + state().cents() + " cents left")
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
