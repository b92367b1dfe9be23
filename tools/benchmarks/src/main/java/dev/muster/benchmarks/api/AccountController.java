package dev.muster.benchmarks.api;

import dev.muster.runtime.Node;
import java.util.concurrent.CompletionStage;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** The baseline: what an application would write by hand, in both of the usual styles. */
@RestController
public final class AccountController {
    private final Node node;

    AccountController(Node node) {
        this.node = node;
    }

    @PostMapping("/async/{id}/Deposit")
    public CompletionStage<Account.Balance> depositAsync(
            @PathVariable("id") String id, @RequestBody Account.Deposit deposit) {
        return node.entity(Account.class, id).ask(deposit);
    }

    @PostMapping("/async/{id}/GetBalance")
    public CompletionStage<Account.Balance> getBalanceAsync(
            @PathVariable("id") String id, @RequestBody Account.GetBalance query) {
        return node.entity(Account.class, id).ask(query);
    }

    @PostMapping("/blocking/{id}/Deposit")
    public Account.Balance deposit(@PathVariable("id") String id, @RequestBody Account.Deposit deposit) {
        return depositAsync(id, deposit).toCompletableFuture().join();
    }

    @PostMapping("/blocking/{id}/GetBalance")
    public Account.Balance getBalance(@PathVariable("id") String id, @RequestBody Account.GetBalance query) {
        return getBalanceAsync(id, query).toCompletableFuture().join();
    }
}
