package com.example.shop;

import dev.muster.crdt.Counters;
import dev.muster.runtime.web.ServerSentEvents;
import dev.muster.spring.Entities;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class CartController {
    private final Entities<Cart> carts;
    private final Counters counters;

    CartController(Entities<Cart> carts, Counters counters) {
        this.carts = carts;
        this.counters = counters;
    }

    @PostMapping("/carts/{id}")
    Cart.Total add(@PathVariable String id, @RequestBody Cart.Add add) {
        Cart.Total total = carts.get(id).await(add);
        counters.get("sold").increment();
        return total;
    }

    @GetMapping("/carts/{id}")
    Cart.Total show(@PathVariable String id) {
        return carts.get(id).await(new Cart.Show());
    }

    @GetMapping("/carts/{id}/live")
    ServerSentEvents live(@PathVariable String id) {
        return ServerSentEvents.of(carts.get(id).watch(new Cart.Show())).withPublicAccess();
    }

    @GetMapping("/sold")
    long sold() {
        return counters.get("sold").value();
    }
}
