package com.example.invoices;

import java.util.Objects;

/** Creates the application's Protobuf messages. */
final class Events {
    private Events() {}

    static InvoiceIssued issued(Customer customer, long cents) {
        return InvoiceIssued.newBuilder()
                .setCustomer(customer.getName())
                .setCents(cents)
                .setEmail(Objects.requireNonNullElse(customer.getEmail(), ""))
                .build();
    }
}
