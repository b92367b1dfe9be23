package dev.muster.spring.shop;

import dev.muster.crdt.Counters;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.spring.EntityComponent;

/** Sums the prices of its items, and counts the sales of all carts in replicated counters. */
@EntityComponent
public final class Cart extends EventSourcedEntity<Cart, Long, Cart.Added> {
    public sealed interface Command<R> extends Request<Cart, R> permits Add {}

    public record Add(String item) implements Command<Long> {}

    public record Added(long cents) {}

    Cart(Prices prices, Counters counters) {
        super(0L);
        on(Add.class, add -> {
            counters.get("sold-" + add.item()).increment();
            return persist(new Added(prices.of(add.item()))).thenReply(total -> total);
        });
    }

    @Override
    protected Long apply(Long total, Added event) {
        return total + event.cents();
    }
}
