package com.example.invoices;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import dev.muster.persistence.EntityEvent;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A service whose events are Protobuf messages, whose requests contain a bean, and whose callers have a tenant. */
public final class Invoices {
    private Invoices() {}

    /** Adds the accounts, their directories, and a consumer that appends a line for each invoice to a file. */
    public static Node.Builder declare(Node.Builder node, Path auditLog) {
        return node.entity(Account.class, Account::new)
                .entity(Directory.class, Directory::new)
                .consumer(
                        "directory",
                        Account.class,
                        (event, to) -> to.send(
                                Directory.class,
                                Tenants.of(event.entityId()),
                                new Directory.Put(
                                        event.entityId(), event.event().getCustomer())),
                        (erasure, to) -> {
                            String tenant = Tenants.of(erasure.entityId());
                            to.withContext(RequestContext.of("tenant", tenant))
                                    .send(Directory.class, tenant, new Directory.Remove(erasure.entityId()));
                        })
                .consumer("audit", Account.class, event -> audit(event, auditLog));
    }

    /** Issues an invoice and returns all of the account's. Both requests have the caller's current context. */
    public static CompletionStage<List<InvoiceIssued>> issue(
            EntityRef<Account> account, Customer customer, long cents) {
        return account.ask(new Account.Issue(customer, cents))
                .thenCompose(issued -> account.ask(new Account.GetInvoices()));
    }

    /** A line can be repeated after a failover, so it begins with the event's key. */
    private static CompletionStage<?> audit(EntityEvent<InvoiceIssued> event, Path auditLog) {
        String line = event.key() + " " + event.context().getOrDefault("user", "unknown") + " issued "
                + event.event().getCents();
        try {
            return CompletableFuture.completedFuture(Files.write(auditLog, List.of(line), CREATE, APPEND));
        } catch (IOException failure) {
            return CompletableFuture.failedFuture(failure);
        }
    }
}
