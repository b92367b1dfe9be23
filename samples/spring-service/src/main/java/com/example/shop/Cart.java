package com.example.shop;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import dev.muster.spring.EntityComponent;

/** An event-sourced entity that represents one customer's shopping cart. */
@EntityComponent
public final class Cart extends EventSourcedEntity<Cart, Cart.Total, Cart.Added> {
    public sealed interface Command<R> extends Request<Cart, R> permits Add, Show {}

    public record Add(String item) implements Command<Total> {}

    public record Show() implements Command<Total> {}

    public record Added(String item, long cents) {}

    public record Total(int items, long cents) {}

    Cart(Prices prices) {
        super(new Total(0, 0));
        on(
                Add.class,
                add -> prices.contains(add.item())
                        ? persist(new Added(add.item(), prices.centsFor(add.item())))
                                .thenReply(total -> total)
                        : reject("there is no such item"));
        on(Show.class, show -> reply(state()));
    }

    @Override
    protected Total apply(Total total, Added event) {
        return new Total(total.items() + 1, total.cents() + event.cents());
    }
}
