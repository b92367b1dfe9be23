package com.example.invoices;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.sharding.RequestRejected;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The invoices of one account, whose id is its tenant, a slash and a number. */
public final class Account extends EventSourcedEntity<Account, Account.State, InvoiceIssued> {
    public record State(List<InvoiceIssued> invoices) {}

    public record Issue(Customer customer, long cents) implements Request<Account, Void> {}

    public record GetInvoices() implements Request<Account, List<InvoiceIssued>> {}

    public Account() {
        super(new State(List.of()));
        storeContextWithEvents("user");
        checkRequests((request, context) -> {
            if (!context.get("tenant").equals(Optional.of(id().split("/")[0]))) {
                throw RequestRejected.withCode("forbidden", "This account belongs to another tenant.");
            }
        });
        on(
                Issue.class,
                issue -> persist(Events.issued(issue.customer(), issue.cents())).thenDone());
        on(GetInvoices.class, query -> reply(state().invoices()));
    }

    @Override
    protected State apply(State state, InvoiceIssued event) {
        return new State(
                Stream.concat(state.invoices().stream(), Stream.of(event)).toList());
    }
}
