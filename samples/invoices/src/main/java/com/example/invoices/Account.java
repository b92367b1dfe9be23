package com.example.invoices;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.stream.Stream;

/** The invoices of one account, whose id is its tenant, a colon and a number. */
public final class Account extends EventSourcedEntity<Account, Account.State, InvoiceIssued> {
    public record State(List<InvoiceIssued> invoices) {}

    public record Issue(Customer customer, long cents) implements Request<Account, Void> {}

    public record GetInvoices() implements Request<Account, List<InvoiceIssued>> {}

    public record Erase() implements Request<Account, Void> {}

    public Account() {
        super(new State(List.of()));
        checkRequests((request, context) -> Tenants.check(id(), context));
        storeContextWithEvents("user", "tenant");
        on(
                Issue.class,
                issue -> persist(Events.issued(issue.customer(), issue.cents())).thenDone());
        on(GetInvoices.class, query -> reply(state().invoices()));
        on(Erase.class, erase -> forget().thenDone());
    }

    @Override
    protected State apply(State state, InvoiceIssued event) {
        return new State(
                Stream.concat(state.invoices().stream(), Stream.of(event)).toList());
    }
}
