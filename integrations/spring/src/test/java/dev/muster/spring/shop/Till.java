package dev.muster.spring.shop;

import dev.muster.spring.Entities;
import java.util.concurrent.CompletableFuture;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** The shop's HTTP endpoints. */
@RestController
class Till {
    final CompletableFuture<Void> slowHasBegun = new CompletableFuture<>();
    final CompletableFuture<Void> slowMayGoOn = new CompletableFuture<>();

    private final Entities<Cart> carts;

    Till(Entities<Cart> carts) {
        this.carts = carts;
    }

    @GetMapping("/carts/{id}/{item}")
    long add(@PathVariable String id, @PathVariable String item) {
        return carts.get(id).await(new Cart.Add(item));
    }

    @GetMapping("/slow")
    long slow() {
        slowHasBegun.complete(null);
        slowMayGoOn.join();
        return add("slow", "tea");
    }

    @GetMapping("/decisions")
    String decisions() {
        return "the shop's own decisions";
    }
}
