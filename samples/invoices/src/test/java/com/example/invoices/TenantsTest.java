package com.example.invoices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.muster.runtime.ApplicationKit;
import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TenantsTest {
    private static final RequestContext ANN = RequestContext.of("user", "ann").with("tenant", "acme");
    private static final RequestContext BOB = RequestContext.of("user", "bob").with("tenant", "other");

    private ApplicationKit kit;
    private EntityRef<Account> account;

    @BeforeEach
    void start(@TempDir Path directory) {
        kit = ApplicationKit.of(Invoices.declare(Node.named("invoices"), directory.resolve("audit.log")), 1);
        account = kit.entity(Account.class, "acme:17");
    }

    @AfterEach
    void stop() {
        kit.close();
    }

    @Test
    void chained_asks_pass_the_tenant_check() {
        assertEquals(1, issueAsAnn().size());
    }

    @Test
    void another_tenant_cannot_erase_an_account() {
        assertThrows(RequestRejected.class, () -> account.withContext(BOB).await(new Account.Erase()));
    }

    @Test
    void an_erasure_removes_the_name_from_the_directory() {
        issueAsAnn();
        assertEquals(Map.of("acme:17", "Corner Shop"), settledNames());

        account.withContext(ANN).await(new Account.Erase());

        assertEquals(Map.of(), settledNames());
    }

    private List<InvoiceIssued> issueAsAnn() {
        Customer customer = new Customer();
        customer.setName("Corner Shop");
        return kit.await(Invoices.issue(account.withContext(ANN), customer, 500));
    }

    private Map<String, String> settledNames() {
        kit.settle();
        return kit.entity(Directory.class, "acme")
                .withContext(ANN)
                .await(new Directory.Get())
                .byAccount();
    }
}
