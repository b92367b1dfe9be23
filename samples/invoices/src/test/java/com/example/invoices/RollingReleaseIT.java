package com.example.invoices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.muster.runtime.Node;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.RequestContext;
import dev.muster.sharding.RequestRejected;
import dev.muster.testkit.Cluster;
import dev.muster.testkit.ClusterNode;
import dev.muster.testkit.ClusterTest;
import dev.muster.testkit.NodeSetup;
import dev.muster.testkit.Release;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The current release adds an email address to both the bean and the event. */
@ClusterTest(
        nodes = 2,
        setup = RollingReleaseIT.Setup.class,
        release = {"src/test/previous-release/java", "target/previous-release"})
class RollingReleaseIT {
    private static final int ACCOUNTS = 16;
    private static final Path AUDIT_LOG = Path.of("target", "audit.log");
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    /** The requests that a node has sent and not waited for. */
    private static final List<CompletableFuture<Void>> PENDING = new ArrayList<>();

    public static final class Setup implements NodeSetup {
        @Override
        public void prepare(String name, Node.Builder node) {
            Invoices.declare(node.shards(8), AUDIT_LOG);
        }
    }

    @BeforeAll
    static void deleteAuditLog() throws IOException {
        Files.deleteIfExists(AUDIT_LOG);
    }

    @Test
    void a_release_that_adds_a_field_loses_no_value_and_no_user(Cluster cluster) {
        cluster.awaitAllUp();
        ClusterNode first = cluster.node("n1");
        ClusterNode second = cluster.node("n2");
        first.run(node -> issueToAll(node, "ann", 100, null));
        first.run(node -> awaitPending());

        second.stop();
        second.restart(Release.present());
        cluster.awaitAllUp();
        first.run(node -> issueToAll(node, "bob", 200, null));
        first.run(node -> awaitPending());
        // The old node cannot read the address, so the requests for its accounts wait until it has been replaced.
        second.run(node -> issueToAll(node, "eve", 300, "billing@example.com"));
        first.stop();
        first.restart(Release.present());
        second.run(node -> awaitPending());

        first.run(node -> {
            for (int number = 0; number < ACCOUNTS; number++) {
                List<InvoiceIssued> invoices =
                        account(node, number, "ann", "acme").await(new Account.GetInvoices());
                assertEquals(
                        List.of("100 ", "200 ", "300 billing@example.com"),
                        invoices.stream()
                                .map(each -> each.getCents() + " " + each.getEmail())
                                .toList());
            }
            RequestRejected foreign = assertThrows(
                    RequestRejected.class,
                    () -> account(node, 0, "ann", "other").await(new Account.GetInvoices()));
            assertEquals(Optional.of("forbidden"), foreign.code());
        });
        for (String action : List.of(" ann issued 100", " bob issued 200", " eve issued 300")) {
            cluster.await("each account has the audit line" + action, PATIENCE, () -> countAudited(action) == ACCOUNTS);
        }
    }

    private static EntityRef<Account> account(Node node, int number, String user, String tenant) {
        return node.entity(Account.class, "acme:" + number)
                .withContext(RequestContext.of("user", user).with("tenant", tenant));
    }

    private static void issueToAll(Node node, String user, long cents, String email) {
        Customer customer = new Customer();
        customer.setName("Corner Shop");
        if (email != null) {
            customer.setEmail(email);
        }
        for (int number = 0; number < ACCOUNTS; number++) {
            PENDING.add(account(node, number, user, "acme")
                    .once("invoice-" + cents)
                    .ask(new Account.Issue(customer, cents), PATIENCE)
                    .toCompletableFuture());
        }
    }

    private static void awaitPending() {
        PENDING.forEach(CompletableFuture::join);
    }

    private static long countAudited(String action) {
        try {
            return Files.notExists(AUDIT_LOG)
                    ? 0
                    : Files.readAllLines(AUDIT_LOG).stream()
                            .filter(line -> line.endsWith(action))
                            .distinct()
                            .count();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
