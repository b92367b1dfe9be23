package com.example.invoices;

/** Creates the application's Protobuf messages. */
final class Events {
    private Events() {}

    static InvoiceIssued issued(Customer customer, long cents) {
        return InvoiceIssued.newBuilder()
                .setCustomer(customer.getName())
                .setCents(cents)
                .build();
    }
}
